using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using Coordination.Storage.Postgres;
using Npgsql;

namespace Coordination.Storage.Addresses;

/// <summary>Translates the parameters of a <see cref="DatabaseUrl"/> into Npgsql's settings. Its errors quote no value.</summary>
internal static partial class LibpqParameters
{
    // Npgsql's name of each parameter whose value has the same form there.
    private static readonly Dictionary<string, string> _texts = new()
    {
        ["user"] = "Username",
        ["password"] = "Password",
        ["dbname"] = "Database",
        ["passfile"] = "Passfile",
        ["options"] = "Options",
        ["application_name"] = "Application Name",
        ["connect_timeout"] = "Timeout",
        ["keepalives_idle"] = "TCP Keepalive Time",
        ["keepalives_interval"] = "TCP Keepalive Interval",
        ["sslcert"] = "SSL Certificate",
        ["sslkey"] = "SSL Key",
        ["sslpassword"] = "SSL Password",
        ["sslrootcert"] = "Root Certificate",
        ["krbsrvname"] = "Kerberos Service Name",
        ["target_session_attrs"] = "Target Session Attributes",
    };

    // Npgsql's name of each parameter with fixed values, which Npgsql spells without hyphens.
    private static readonly Dictionary<string, (string Setting, string[] Values)> _choices = new()
    {
        ["sslmode"] = ("SSL Mode", ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]),
        ["sslnegotiation"] = ("SSL Negotiation", ["postgres", "direct"]),
        ["gssencmode"] = ("GSS Encryption Mode", ["disable", "prefer", "require"]),
        ["channel_binding"] = ("Channel Binding", ["disable", "prefer", "require"]),
    };

    private static readonly string[] _others =
    [
        "host", "hostaddr", "port", "fallback_application_name", "client_encoding", "keepalives", "load_balance_hosts",
        "require_auth",
    ];

    // Npgsql has no such settings. To ignore one of them could weaken the security that the operator has asked for.
    private static readonly string[] _unsupported =
    [
        "service", "replication", "keepalives_count", "tcp_user_timeout", "requiressl", "requirepeer", "sslcompression",
        "sslcertmode", "sslcrl", "sslcrldir", "sslsni", "ssl_min_protocol_version", "ssl_max_protocol_version", "gsslib",
        "gssdelegation",
    ];

    // Npgsql reads some other variables of libpq itself, such as PGUSER and PGPASSWORD.
    private static readonly (string Parameter, string Variable)[] _variables =
    [
        ("host", "PGHOST"), ("port", "PGPORT"), ("dbname", "PGDATABASE"), ("connect_timeout", "PGCONNECT_TIMEOUT"),
        ("sslmode", "PGSSLMODE"), ("sslnegotiation", "PGSSLNEGOTIATION"), ("sslrootcert", "PGSSLROOTCERT"),
        ("sslcert", "PGSSLCERT"), ("sslkey", "PGSSLKEY"), ("channel_binding", "PGCHANNELBINDING"),
        ("gssencmode", "PGGSSENCMODE"), ("require_auth", "PGREQUIREAUTH"),
    ];

    // The variables of the unsupported parameters that can make libpq reject a server.
    private static readonly string[] _unsupportedVariables =
    [
        "PGSERVICE", "PGREQUIREPEER", "PGSSLCERTMODE", "PGSSLCRL", "PGSSLCRLDIR", "PGSSLMINPROTOCOLVERSION",
        "PGSSLMAXPROTOCOLVERSION",
    ];

    /// <param name="parameters">The parameters of the address.</param>
    /// <param name="readVariable">Returns an environment variable, or null.</param>
    /// <exception cref="FormatException">A parameter is unknown, or has an invalid value.</exception>
    /// <exception cref="DatabaseException">A variable is not supported, or a file for TLS cannot be used.</exception>
    public static NpgsqlConnectionStringBuilder Translate(IEnumerable<UrlParameter> parameters, Func<string, string?> readVariable)
    {
        var values = Collect(parameters);
        var origins = AddVariables(values, readVariable);
        LibpqTls.Resolve(values, readVariable);
        NpgsqlConnectionStringBuilder settings = [];
        SetServers(settings, values);
        foreach (var (name, value) in values)
        {
            try
            {
                Set(settings, name, value);
            }
            catch (Exception e) when (e is ArgumentException or FormatException)
            {
                string problem = e is FormatException ? e.Message : $"the value of '{name}' is invalid";
                string origin = origins.TryGetValue(name, out string? variable) ? $" (it comes from {variable})" : "";
                throw new FormatException(problem + origin);
            }
        }
        return settings;
    }

    private static Dictionary<string, string> Collect(IEnumerable<UrlParameter> parameters)
    {
        var values = new Dictionary<string, string>();
        foreach (var parameter in parameters)
        {
            // libpq accepts this form of JDBC.
            var (name, value) = parameter is ("ssl", "true") ? new UrlParameter("sslmode", "require") : parameter;
            if (_unsupported.Contains(name))
                throw new FormatException($"the parameter '{name}' is not supported");
            if (!_texts.ContainsKey(name) && !_choices.ContainsKey(name) && !_others.Contains(name))
                throw new FormatException(parameter.MayBeSecret ? "a parameter is unknown" : $"the parameter '{name}' is unknown");
            values[name] = value;
        }
        return values.Where(static pair => IsSet(pair.Key, pair.Value)).ToDictionary();
    }

    // Returns the variable of each parameter that it has added.
    private static Dictionary<string, string> AddVariables(Dictionary<string, string> values, Func<string, string?> readVariable)
    {
        if (_unsupportedVariables.FirstOrDefault(variable => readVariable(variable) is { Length: > 0 }) is { } unsupported)
            throw new DatabaseException($"the variable {unsupported} is not supported for the database's address. Unset it");
        var origins = new Dictionary<string, string>();
        foreach (var (name, variable) in _variables)
        {
            if (readVariable(variable) is { } value && IsSet(name, value) && values.TryAdd(name, value))
                origins[name] = variable;
        }
        if (readVariable("PGREQUIRESSL") is ['1', ..])
            values.TryAdd("sslmode", "require");
        return origins;
    }

    // As in libpq, an empty choice is invalid: it can be a variable that a script has failed to set.
    private static bool IsSet(string name, string value) => value.Length > 0 || _choices.ContainsKey(name);

    private static void SetServers(NpgsqlConnectionStringBuilder settings, Dictionary<string, string> values)
    {
        if (values.ContainsKey("host") && values.ContainsKey("hostaddr"))
            throw new FormatException("the parameter 'hostaddr' is not supported together with a host");
        string[] hosts = (values.GetValueOrDefault("host") ?? values.GetValueOrDefault("hostaddr") ?? "").Split(',');
        int[] ports = [.. values.GetValueOrDefault("port", "").Split(',').Select(ParsePort)];
        if (hosts.Contains(""))
            throw new FormatException("a host is missing. For a Unix socket, name its folder, as in ?host=/var/run/postgresql");
        if (!hosts.All(static host => ConnectionSettings.IsSocket(host) || HostName().IsMatch(host) || IsIPv6(host)))
            throw new FormatException("a host is neither a name, an IP address nor the folder of a Unix socket");
        if (ports.Length != 1 && ports.Length != hosts.Length)
            throw new FormatException("it must have one port, or one port for each host");
        if (ports.Distinct().Count() == 1)
        {
            settings.Host = string.Join(',', hosts);
            settings.Port = ports[0];
            return;
        }
        if (hosts.Any(ConnectionSettings.IsSocket))
            throw new FormatException("a list with a Unix socket must have the same port for all hosts");
        settings.Host = string.Join(',', hosts.Zip(ports, static (host, port) =>
            string.Create(CultureInfo.InvariantCulture, $"{(IsIPv6(host) ? $"[{host}]" : host)}:{port}")));
    }

    private static void Set(NpgsqlConnectionStringBuilder settings, string name, string value)
    {
        if (_texts.TryGetValue(name, out string? setting))
            settings[setting] = value;
        else if (_choices.TryGetValue(name, out var choice))
            settings[choice.Setting] = Choose(name, value, choice.Values).Replace("-", "", StringComparison.Ordinal);
        else if (name == "fallback_application_name")
            settings.ApplicationName ??= value;
        else if (name == "keepalives")
            settings.TcpKeepAlive = Choose(name, value, ["0", "1"]) == "1";
        else if (name == "load_balance_hosts")
            settings.LoadBalanceHosts = Choose(name, value, ["disable", "random"]) == "random";
        else if (name == "require_auth")
            settings.RequireAuth = string.Join(',', value.Split(',').Select(TranslateMethod));
        else if (name == "client_encoding" && value.ToUpperInvariant() is not ("UTF8" or "UTF-8" or "UNICODE" or "AUTO"))
            throw new FormatException("the value of 'client_encoding' must be UTF8");
    }

    private static string TranslateMethod(string method) => method switch
    {
        ['!', not '!', ..] => $"!{TranslateMethod(method[1..])}",
        "password" => "Password",
        "md5" => "MD5",
        "gss" => "GSS",
        "sspi" => "SSPI",
        "scram-sha-256" => "ScramSHA256",
        "none" => "None",
        _ => throw new FormatException("the methods of 'require_auth' must be password, md5, gss, sspi, scram-sha-256 or none"),
    };

    private static string Choose(string name, string value, string[] allowed) => allowed.Contains(value)
        ? value
        : throw new FormatException($"the value of '{name}' must be one of {string.Join(", ", allowed)}");

    private static int ParsePort(string text)
    {
        if (text.Length == 0)
            return NpgsqlConnection.DefaultPort;
        return ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? port
            : throw new FormatException("a port is not a number from 1 to 65535, or the @ after the password is missing");
    }

    private static bool IsIPv6(string host) => host.Contains(':') && !host.Contains('[') && IPAddress.TryParse(host, out _);

    [GeneratedRegex(@"^[\w.-]+\z")]
    private static partial Regex HostName();
}
