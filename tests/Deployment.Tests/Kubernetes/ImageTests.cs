using System.Reflection.PortableExecutable;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The files that the Dockerfile publishes, and its entry point.</summary>
[Trait("Length", "release")]
[Trait("Part", "kubernetes")]
[Collection(TestCluster.Collection)]
public sealed class ImageTests(TestCluster cluster)
{
    [Fact]
    public void Image_is_precompiled_for_one_platform()
    {
        string folder = $"{cluster.Folder}/images/coordination/silo";
        Assert.Equal(["linux-x64"], Directory.GetDirectories($"{folder}/runtimes").Select(Path.GetFileName));
        Assert.All(Directory.GetFiles(folder, "?oordination*.dll"), static file =>
        {
            using var reader = new PEReader(File.OpenRead(file));
            Assert.NotEqual(0, reader.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
        });
    }

    [Fact]
    public async Task Entry_point_runs_the_silo_and_the_tool()
    {
        await using var place = await TestNamespace.CreateAsync(cluster);
        await place.RunAsync(Manual.Apply(
            "one-silo.yaml", """-e 's|^\( *\)env:|\1args: [--tick-time, "1000"]\n&\n\1  - {name: ZOO_MY_ID, value: "1"}|'"""));
        await place.WaitForOutputAsync("coordination-0", "coordination: ignoring ZOO_MY_ID of the ZooKeeper image");
        Assert.Contains("standalone", await place.ExecuteAsync("coordination-0", """
            export COORDINATION_TIMEOUT=30
            until sh /healthcheck.sh; do sleep 1; done
            coordination create /shop
            coordination status
            coordination backup /tmp/shop --data-dir /data
            sh /entrypoint.sh restore /tmp/shop --data-dir /tmp/restored --wait 0
            sh /entrypoint.sh coordination verify /tmp/shop
            """));
        await place.RunAsync("kubectl delete statefulset coordination --cascade=foreground");
        await place.WaitUntilAsync(() => place.History.ExitCodes.Any(), () => "the silo's exit code");
        Assert.Equal(["0"], place.History.ExitCodes.Distinct());
    }
}
