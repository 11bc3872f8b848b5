namespace Coordination.Scheduler.Coordinating;

/// <summary>Where in the tree things are.</summary>
internal static class SchedulerPaths
{
    /// <summary>What everything is below.</summary>
    public const string Root = "/taier";

    /// <summary>The service name below <see cref="Root"/> that nodes register under.</summary>
    public const string Nodes = "nodes";

    /// <summary>The configuration.</summary>
    public const string Configuration = "/taier/conf";

    /// <summary>The quotas, one znode for each job.</summary>
    public const string Quotas = "/taier/quota";

    /// <summary>The parent of the jobs.</summary>
    public const string Jobs = "/taier/jobs";

    /// <summary>The znode of a job, with its claims and results below it.</summary>
    public static string Job(string job) => $"{Jobs}/{job}";
}
