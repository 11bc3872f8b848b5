using System.CommandLine;
using System.CommandLine.Parsing;
using Coordination.Client;
using Coordination.Protocol;

namespace Coordination.Tool.Commands;

/// <summary>The options for the kind and the ACL of a new znode.</summary>
internal sealed class ZnodeOptions
{
    // Servers store it as milliseconds in 40 bits.
    private const double MaxTimeToLive = (1L << 40) / 1000;

    private readonly Option<bool> _isSequential =
        new("--sequential", "-s") { Description = "append the next number of ten digits to the name" };

    private readonly Option<bool> _isContainer =
        new("--container", "-c") { Description = "let the server delete the znode some time after its last child" };

    private readonly Option<double?> _timeToLive = DurationOption.CreateOptional(
        "--ttl", "let the server delete the znode if it has no children and has not changed for so long",
        minimum: 0.001, MaxTimeToLive);

    private readonly Option<Acl[]> _acl = new("--acl")
    {
        Description = "who may do what, such as world:anyone:r,auth::cdrwa; the ACL of the parent if omitted",
        HelpName = "ACL",
        CustomParser = AclText.Parse,
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_isSequential);
        command.Options.Add(_isContainer);
        command.Options.Add(_timeToLive);
        command.Options.Add(_acl);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_isContainer) is not null
                && (result.GetResult(_isSequential) is not null || result.GetResult(_timeToLive) is not null))
            {
                result.AddError("--container excludes --sequential and --ttl.");
            }
        });
    }

    /// <summary>Whether the server deletes the znode by itself.</summary>
    public bool AreForExpiry(CommandResult result) =>
        result.GetResult(_isContainer) is not null || result.GetResult(_timeToLive) is not null;

    /// <summary>The ACL that the user has named; null for that of the parent.</summary>
    public IReadOnlyList<Acl>? ReadAcl(ParseResult arguments) => arguments.GetValue(_acl) is { Length: > 0 } acl ? acl : null;

    /// <summary>The options without the ACL.</summary>
    public CreateOptions ReadMode(ParseResult arguments, bool isEphemeral = false)
    {
        bool isSequential = arguments.GetValue(_isSequential);
        var timeToLive = arguments.GetValue(_timeToLive) is { } seconds ? TimeSpan.FromSeconds(seconds) : (TimeSpan?)null;
        return new CreateOptions
        {
            Mode = arguments.GetValue(_isContainer) ? CreateMode.Container
                : isEphemeral ? isSequential ? CreateMode.EphemeralSequential : CreateMode.Ephemeral
                : timeToLive is null ? isSequential ? CreateMode.PersistentSequential : CreateMode.Persistent
                : isSequential ? CreateMode.PersistentSequentialWithTimeToLive : CreateMode.PersistentWithTimeToLive,
            TimeToLive = timeToLive,
        };
    }
}
