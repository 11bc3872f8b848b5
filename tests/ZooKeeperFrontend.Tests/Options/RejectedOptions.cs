using System.Collections;
using Coordination.Silo;
using Coordination.Hosting.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>Reads invalid options in the process of the test, which is much faster than to start a silo.</summary>
internal static class RejectedOptions
{
    /// <summary>Returns the line with which a silo rejects arguments.</summary>
    internal static string MessageFor(string[] arguments) => StartFailure.Line(Assert.Throws<OptionException>(
        () => SiloOptionsReader.Read(OptionSources.Read(arguments, new Hashtable(), []).Configuration)));
}
