apiRules:
  # Orleans generates public serializers and proxies.
  - exclude:
      uidRegex: ^OrleansCodeGen
  # Each type would list the members that it inherits from these.
  - exclude:
      uidRegex: ^System\.(Object|ValueType|Exception)\.
      type: Member
