using Coordination.Protocol;
using Coordination.Server.Sessions;

namespace Coordination.Server.Tests.Znodes;

public sealed class TicketPasswordsTests
{
    private readonly TicketSigner _signer = new(new byte[32]);
    private readonly ILookup<string, string> _users = new[] { "secret" }.ToLookup(static _ => "ann");

    [Theory]
    [InlineData("ann", "secret", false, true)]
    [InlineData("ann", "removed", false, false)]
    [InlineData("ann", "removed", true, false)]
    [InlineData("bob", "secret", false, false)]
    [InlineData("ann", null, false, false)]
    [InlineData("bob", null, false, false)]
    [InlineData("bob@EXAMPLE.ORG", null, true, true)]
    public void Ticket_needs_its_password_or_else_Kerberos(string user, string? password, bool acceptsKerberos, bool isValid)
    {
        Identity[] name = password is null ? [] : [new(TicketPasswords.Scheme, _signer.NamePassword(user, password))];
        var passwords = new TicketPasswords(_signer, () => _users, acceptsKerberos, static _ => false);
        Assert.Equal(isValid, passwords.IsValid([new("sasl", user), .. name]));
    }

    [Theory]
    [InlineData("super:present", true)]
    [InlineData("super:replaced", false)]
    public void Ticket_of_the_superuser_needs_the_present_digest(string digest, bool isValid)
    {
        var passwords = new TicketPasswords(
            _signer, () => _users, acceptsKerberos: false, static login => login.Id == "super:present");
        Assert.Equal(isValid, passwords.IsValid([new("super", ""), new("digest", digest)]));
    }

    [Fact]
    public void Name_of_a_password_depends_on_the_secret_of_the_cluster() =>
        Assert.NotEqual(_signer.NamePassword("ann", "secret"), new TicketSigner(new byte[] { 1 }).NamePassword("ann", "secret"));
}
