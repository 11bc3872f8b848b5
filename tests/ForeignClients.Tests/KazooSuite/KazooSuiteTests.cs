using System.Diagnostics;
using System.Reflection;

namespace Coordination.ForeignClients.Tests.KazooSuite;

/// <summary>kazoo's own tests, as Debian's python3-kazoo brings them, module by module.</summary>
/// <remarks>
/// They pass against Apache ZooKeeper 3.8 (COORDINATION_TEST_COMMAND), but for those that left-out.txt lists, which are not
/// run. A test that is listed and does not exist fails its module, and so does one that skips itself. A module that runs no
/// test fails, too.
/// </remarks>
[Trait("Length", "long")]
[Collection(SuiteCollection.Name)]
public sealed class KazooSuiteTests(SuiteCluster.Standalone server, ITestOutputHelper output)
    : IClassFixture<SuiteCluster.Standalone>
{
    // Whichever Python comes first on the path, this is the one that Debian's packages are for.
    private const string Python = "/usr/bin/python3";
    private const string Packages = "python3-kazoo python3-pytest python3-mock python3-objgraph";

    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(400);

    private static readonly string s_folder = Path.Combine(RepositoryRoot.Path, "tests", "ForeignClients.Tests", "KazooSuite");

    [Theory(Timeout = 600_000)]
    [InlineData("barrier")]
    [InlineData("cache")]
    [InlineData("client")]
    [InlineData("connection")]
    [InlineData("counter")]
    [InlineData("election")]
    [InlineData("eventlet_handler")]
    [InlineData("exceptions")]
    [InlineData("gevent_handler")]
    [InlineData("hosts")]
    [InlineData("interrupt")]
    [InlineData("lease")]
    [InlineData("lock")]
    [InlineData("partitioner")]
    [InlineData("party")]
    [InlineData("paths")]
    [InlineData("queue")]
    [InlineData("retry")]
    [InlineData("sasl")]
    [InlineData("security")]
    [InlineData("threading_handler")]
    [InlineData("utils")]
    [InlineData("watchers")]
    public Task Module_passes(string module) => RunAsync(module, server, output);

    internal static async Task RunAsync(string module, SuiteCluster server, ITestOutputHelper output)
    {
        var startInfo = new ProcessStartInfo(
            Python,
            [
                "-m", "pytest", "-p", "coordination_adapter", "-p", "no:cacheprovider", "-c", "/dev/null",
                "--color=no", "-v", "-o", "faulthandler_timeout=60", "--pyargs", $"kazoo.tests.test_{module}",
            ])
        {
            WorkingDirectory = s_folder,
        };
        Configure(startInfo, server);
        output.WriteLine(await ClientProgram.RunAsync(startInfo, Packages, s_longest));
    }

    [Fact(Timeout = 180_000)]
    public async Task No_module_is_forgotten()
    {
        const string List =
            "import pkgutil, kazoo.tests as tests; "
            + "names = [module.name for module in pkgutil.iter_modules(tests.__path__)]; "
            + "print(' '.join(sorted(name[5:] for name in names if name.startswith('test_'))))";
        string modules = await ClientProgram.RunAsync(new ProcessStartInfo(Python, ["-c", List]), Packages, s_longest);
        // The only test of "build" checks kazoo's own build server.
        Assert.Equal(modules.Trim().Split(' ').Except(["build"]), ListModules());
    }

    internal static IEnumerable<string> ListModules()
    {
        var method = typeof(KazooSuiteTests).GetMethod(nameof(Module_passes))!;
        return method.GetCustomAttributes<InlineDataAttribute>().Select(static data => (string)data.Data[0]!);
    }

    private static void Configure(ProcessStartInfo startInfo, SuiteCluster server)
    {
        startInfo.Environment["COORDINATION_SERVER"] = server.Addresses;
        startInfo.Environment["COORDINATION_CONTROL"] = server.ControlPort;
        startInfo.Environment["COORDINATION_LEFT_OUT"] =
            string.Join(':', server.LeftOut.Select(file => Path.Combine(s_folder, file)));
        // An installed plugin could repeat failed tests.
        startInfo.Environment["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1";
        startInfo.Environment["PYTHONPATH"] = $"{Path.Combine(s_folder, "adapter")}:{Kazoo.Python.ScenariosDirectory}";
        startInfo.Environment["PYTHONDONTWRITEBYTECODE"] = "1";
        startInfo.Environment["PYTHONIOENCODING"] = "utf-8";
        foreach (var (variable, value) in server.Environment)
            startInfo.Environment[variable] = value;
    }
}
