using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Tests.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The ids of Kerberos principals. Compatibility.Tests compares them with those of ZooKeeper.</summary>
public sealed class PrincipalMappingTests
{
    [Theory]
    [InlineData("DEFAULT", "hbase/node@HERE", "hbase")]
    [InlineData("DEFAULT", "carol@THERE", "carol@THERE")]
    [InlineData("RULE:[1:$1@$0](.*@THERE)s/@.*/_other/DEFAULT", "carol@THERE", "carol_other")]
    [InlineData("RULE:[1:$1](aro)s/.*/x/\n DEFAULT", "carol@HERE", "carol")]
    [InlineData("RULE:[2:$1]s/a/o/ DEFAULT", "kafka/node@HERE", "kofka")]
    [InlineData("RULE:[2:$1]s/a/o/g", "kafka/node@HERE", "kofko")]
    [InlineData(@"RULE:[1:$1@$0](.*@\QA.B\E)s/@\QA.B\E$//", "carol@A.B", "carol")]
    [InlineData(@"RULE:[1:$1@$0](.*@\QA.B\E)s/@.*//", "carol@AxB", "carol@AxB")]
    [InlineData(@"RULE:[1:$1](\w+)s/(c)(.*)/$2\$$11/", "carol@THERE", "arol$c1")]
    [InlineData(@"RULE:[1:$1](\w+)", "jörg@THERE", "jörg@THERE")]
    [InlineData("RULE:[1:$1@$0]DEFAULT", "alice@HERE", "alice@HERE")]
    public void First_matching_rule_gives_the_id(string rules, string principal, string id) =>
        Assert.Equal(id, Mapping(rules).IdOf(principal));

    [Theory]
    [InlineData("a/b/c@HERE")]
    [InlineData(@"admin\/x@HERE")]
    [InlineData(@"admin\@THERE@HERE")]
    [InlineData("admin")]
    public void Principal_of_another_form_has_no_id(string principal) =>
        Assert.Contains("does not have the form", Record.Exception(() => Mapping("DEFAULT").IdOf(principal))?.Message);

    [Theory]
    [InlineData("RULE:[1:$1]s/a/b//L", "expected DEFAULT or RULE:[N:FORMAT](FILTER)s/FROM/TO/g at /L")]
    [InlineData("RULE:[1:$2]", "must have a number from 0 to 1")]
    [InlineData("RULE:[1:$1](a*+)", "the expression a*+ is invalid or not supported")]
    [InlineData("RULE:[1:$1]([a-z&&[^b]])", "&& in the expression")]
    [InlineData("RULE:[1:$1]s/(?<n>a)/b/", "is not supported")]
    [InlineData("RULE:[1:$1]s/a/$1/", "names no group")]
    public void Invalid_rule_stops_the_start(string rules, string error) => Assert.Contains(
        error,
        RejectedOptions.MessageFor(["--kerberos-keytab", "a", "--kerberos-principal", "b", "--kerberos-auth-to-local", rules]));

    [Fact]
    public void Changed_rules_are_rejected_or_give_an_id()
    {
        const string rules = @"RULE:[1:$1@$0](.*@\QA.B\E)s/([a-z]+)@.*/$1_\$/g RULE:[2:$1/$2](\p{Lower}+/.*)s/\W/-/ DEFAULT";
        var random = new Random(1);
        int accepted = 0;
        for (int round = 0; round < 3000; round++)
        {
            int position = random.Next(rules.Length - 2);
            string inserted = new(random.GetItems<char>(@"\[]()$/{}?*^Q9:".ToCharArray(), random.Next(3)));
            PrincipalMapping mapping;
            try
            {
                mapping = Mapping(rules[..position] + inserted + rules[(position + random.Next(3))..]);
            }
            catch (FormatException)
            {
                continue;
            }
            accepted++;
            foreach (string principal in (string[])["carol@A.B", "hbase/node@HERE"])
                Assert.True(mapping.IdOf(principal) is var id && (id == principal || !id.AsSpan().ContainsAny('/', '@')));
        }
        Assert.InRange(accepted, 300, 2700);
    }

    private static PrincipalMapping Mapping(string rules) =>
        new(AuthToLocalRule.ParseAll(rules), "HERE") { RemovesHost = true, RemovesRealm = true };
}
