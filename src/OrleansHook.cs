using System.Reflection;
using Orleans.Runtime;

namespace Coordination.Hooks;

/// <summary>Reports that Orleans' internals are not as a hook expects. Each project with such a hook compiles this file.</summary>
internal static class OrleansHook
{
    public static OrleansConfigurationException Failure(string hook, string finding, Exception? cause = null) =>
        new(Describe(hook, finding), cause!);

    public static string Describe(string hook, string finding)
    {
        string? version = typeof(GrainId).Assembly.GetCustomAttribute<AssemblyFileVersionAttribute>()?.Version;
        return $"{hook} of {typeof(OrleansHook).Assembly.GetName().Name} does not work with Orleans {version}: {finding}. "
            + "Use the lowest version of Orleans that the package allows, and do not replace this part of Orleans.";
    }
}
