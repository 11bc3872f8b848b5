using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using static Coordination.Compatibility.Tests.Security.TestCertificate;

namespace Coordination.Compatibility.Tests.Security;

/// <summary>A certificate that one side presents, and whether the trust file of the other side accepts it.</summary>
internal sealed record PkiRow(string Name, TestCertificate Presented, bool IsAccepted)
{
    public static TestCertificate Root { get; } = Authority("root", null);

    public static TestCertificate Issuer { get; } = Authority("issuer", Root);

    /// <summary>The content of trust files, and their rows.</summary>
    public static IReadOnlyDictionary<string, (string Trust, PkiRow[] Rows)> Table { get; } = CreateTable();

    /// <summary>The ports that reject it although it is otherwise accepted.</summary>
    public string[] RejectedBy { get; init; } = [];

    /// <summary>Whether the fault is in an entry of the trust file, of which Java checks only the key and the name.</summary>
    public bool IsAcceptedByJava { get; init; }

    public override string ToString() => Name;

    private static Dictionary<string, (string, PkiRow[])> CreateTable()
    {
        var (worker, sibling, impostor) = (Leaf(Issuer), Authority("sibling", Root), Authority("issuer", Authority("root", null)));
        var (pinned, selfSigned, expiredLeaf) = (Leaf(Issuer, "pinned"), Leaf(null, "self-signed"), Leaf(Issuer, "old", days: -1));
        var forMail = new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.4")], false);
        var pinnedForMail = Leaf(Issuer, "mail", extensions: forMail);
        // Permits only DNS names below "other".
        var onlyOther = new X509Extension("2.5.29.30", Convert.FromHexString("300ba009300782056f74686572"), true);
        var (expired, last) = (Authority("expired", Root, days: -1), Authority("last", Root, pathLength: 0));
        var (named, nextRoot) = (Authority("named", Root, extensions: onlyOther), Authority("next root", null));
        PkiRow[] common =
        [
            new("intermediate", worker with { Sent = [Issuer.Certificate] }, true),
            new("expired", expiredLeaf, false),
            new("forged, with the real intermediate", Leaf(impostor) with { Sent = [Issuer.Certificate] }, false),
            new("forged, with a forged intermediate", Leaf(impostor), false),
            new("signed by a leaf", Leaf(pinned), false),
            new("wrong usage", Leaf(Issuer, extensions: forMail), false),
            new("client's name", Leaf(Issuer, dnsName: "client.coordination"), true) { RejectedBy = ["silo", "ensemble"] },
            new("wildcard", Leaf(Issuer, dnsName: "*.coordination"), true) { RejectedBy = ["silo", "ensemble", "gateway"] },
        ];
        return new()
        {
            ["root"] = (Root.Pem, [new("root", Leaf(Root), true), .. common, new("no chain", worker with { Sent = [] }, false)]),
            ["issuer"] = (Issuer.Pem + expired.Pem + last.Pem + named.Pem,
            [
                .. common,
                new("no chain", worker with { Sent = [] }, true),
                new("chain with the root", worker, true),
                new("authority below the issuer", Leaf(Authority("team", Issuer)), true),
                new("sibling", Leaf(sibling), false),
                new("the issuer's root", Leaf(Root), false),
                new("expired anchor", Leaf(expired) with { Sent = [] }, false) { IsAcceptedByJava = true },
                new("path too long", Leaf(Authority("team", last with { Sent = [] })), false) { IsAcceptedByJava = true },
                new("name not permitted", Leaf(named) with { Sent = [] }, false) { IsAcceptedByJava = true },
            ]),
            ["leaf"] = (pinned.Pem + selfSigned.Pem + expiredLeaf.Pem + pinnedForMail.Pem,
            [
                new("trusted leaf", pinned, true),
                new("no chain", pinned with { Sent = [] }, true),
                new("self-signed", selfSigned, true),
                new("same name and serial number", Leaf(Issuer, "pinned"), false),
                new("signed by a trusted leaf", Leaf(pinned), false),
                new("signed by a self-signed leaf", Leaf(selfSigned), false),
                new("expired", expiredLeaf with { Sent = [] }, false) { IsAcceptedByJava = true },
                new("wrong usage", pinnedForMail with { Sent = [] }, false) { IsAcceptedByJava = true },
            ]),
            ["rotation"] = (Issuer.Pem + nextRoot.Pem,
            [
                new("next root", Leaf(Authority("next issuer", nextRoot)), true),
                new("issuer beside a root", worker, true) { RejectedBy = ["silo", "ensemble", "gateway"] },
                new("sibling", Leaf(sibling), false),
            ]),
        };
    }
}
