using System.Text;
using Coordination.Hosting.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The formats of <c>--sasl-users-file</c>.</summary>
public sealed class SaslUsersFileTests
{
    [Theory]
    [InlineData("""a\\b""", @"a\b")]
    [InlineData("""c\"d""", "c\"d")]
    [InlineData("""\101\60\7\400""", "A0\a 0")]
    [InlineData("""\t\$\s""", "\t$s")]
    [InlineData("""it's // no comment; {=}""", "it's // no comment; {=}")]
    [InlineData("""münchen$1""", "münchen$1")]
    [InlineData("", "")]
    public void Quoted_password_is_parsed_like_in_Java(string written, string expected) =>
        Assert.Equal(expected, Parse($"Server {{ a.DigestLoginModule required user_anna=\"{written}\"; }};")["anna"]);

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\r\n")]
    public async Task Users_file_is_read_in_common_encodings(string encoding, string lineEnd)
    {
        using var directory = new TemporaryDirectory();
        string lines = $"# who may log in{lineEnd}anna:grün:weiß{lineEnd}bert:b{lineEnd}";
        await File.WriteAllTextAsync(directory.Combine("users"), lines, Encoding.GetEncoding(encoding));
        var users = Parse(TextFile.Read(directory.Combine("users")));
        Assert.Equal(("grün:weiß", "b"), (users["anna"], users["bert"]));
    }

    [Theory]
    [InlineData("line 3 has a character that is not UTF-8: save the file as UTF-8", "# für alle\nbert:b\nanna:grün\n")]
    [InlineData("line 2 has a character that is not UTF-8", "Server {\n a.DigestLoginModule required user_anna=\"grün\"; };")]
    public void Password_that_is_not_UTF8_is_rejected_with_its_line(string expected, string text)
    {
        string read = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(text));
        Assert.StartsWith(expected, Assert.Throws<FormatException>(() => Parse(read)).Message);
    }

    [Fact]
    public void Comment_that_is_not_UTF8_is_ignored() =>
        Assert.Equal("b", Parse(Encoding.UTF8.GetString(Encoding.Latin1.GetBytes("# für alle\nbert:b\n")))["bert"]);

    [Theory]
    [InlineData("anna:secret ")]
    [InlineData("anna:secret\t")]
    [InlineData("anna: secret")]
    [InlineData("anna :secret")]
    [InlineData(" anna:secret")]
    public void Leading_or_trailing_space_is_rejected_with_its_line(string line) =>
        Assert.StartsWith("line 2: the user or the password begins or ends with a space", Assert.Throws<FormatException>(() => Parse($"bert:b\n{line}\n")).Message);

    [Fact]
    public void JAAS_users_of_all_modules_count_with_their_last_password() => Assert.Equal(
        new Dictionary<string, string> { ["anna"] = "c", ["bert"] = "b" },
        Parse("""Server { a.PlainLoginModule required user_anna="a" user_bert="b"; a.Other optional user_anna="c"; };"""));

    [Theory]
    [InlineData("line 2: system properties (${...}) are not supported", "\"${x}\"")]
    [InlineData("line 2: a value must be in double quotes", "'secret'")]
    [InlineData("line 2: unterminated quoted string", "\"secret")]
    public void Invalid_JAAS_value_is_rejected_with_its_line(string expected, string value) => Assert.StartsWith(
        expected, Assert.Throws<FormatException>(() => Parse($"Server {{\n a.DigestLoginModule required user_a={value}; }};")).Message);

    [Fact]
    public void Password_may_start_with_quote_or_brace()
    {
        Assert.Equal("\"x", Parse("anna:\"x\n")["anna"]);
        Assert.Equal("{x}", Parse("anna:{x}\n")["anna"]);
    }

    [Fact]
    public void User_of_the_console_has_only_one_password() =>
        Assert.Equal("line 2: duplicate user anna", Assert.Throws<FormatException>(() => Parse("anna:a\nanna:b\n")).Message);

    private static Dictionary<string, string> Parse(string text) =>
        SaslUsersFile.Parse(text).ToDictionary(static user => user.Key, static user => user.Single());
}
