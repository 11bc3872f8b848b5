using Coordination.Engine.Checkpoint;
using Coordination.Hosting.Options;
using Coordination.Storage.Folders;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

public sealed class EnsembleOptionTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    [Theory]
    [InlineData("--server-id 1", "--server-id needs --ensemble")]
    [InlineData("--ensemble 1=localhost:1", "--ensemble needs --server-id")]
    [InlineData("--ensemble 1=localhost:1,2=localhost:2 --server-id 3", "--server-id is 3, but --ensemble lists 1, 2")]
    [InlineData("--ensemble 1=localhost:1 --server-id one", "--server-id is one, but must be an id in --ensemble")]
    [InlineData("--ensemble localhost:1 --server-id 1", "--ensemble: 'localhost:1' is not ID=HOST:PORT")]
    [InlineData("--ensemble 1=localhost:1 --server-id 1 --database Host=a", "cannot be used together")]
    [InlineData("--ensemble 1=localhost:1 --server-id 1 --format-level 4", "needs --format-level 5 or higher")]
    [InlineData("--ensemble 1=localhost:1 --server-id 1 --peer-type observer", "must end with :observer")]
    [InlineData("--ensemble 1=localhost:1:observer --server-id 1", "needs a participant")]
    [InlineData("--ensemble 1=localhost:1,2=b:1 --server-id 1", "server 2 is at b, so the servers must authenticate each other")]
    [InlineData("--ensemble 1=a:1 --server-id 1 --ensemble-secret-file missing", "cannot use --ensemble-secret-file missing")]
    [InlineData("--ensemble 1=localhost:1 --server-id 1 --ensemble-address a", "--ensemble-address is a, but must be an IP")]
    public void Mistake_is_named(string arguments, string message) =>
        Assert.Contains(message, Assert.Throws<OptionException>(() => Read(arguments.Split(' '))).Message);

    [Theory]
    [InlineData("  short \r\n\r\n             \r\n", "at least 16 characters")]
    [InlineData("a binary\0file of some length", "NUL bytes")]
    public void Unusable_secret_is_rejected(string content, string message)
    {
        File.WriteAllText(_folder.Combine("secret"), content);
        string[] arguments = ["--ensemble", "1=a:1", "--server-id", "1", "--ensemble-secret-file", _folder.Combine("secret")];
        Assert.Contains(message, Assert.Throws<OptionException>(() => Read(arguments)).Message);
    }

    [Theory]
    [InlineData("1=localhost:1", true)]
    [InlineData("1=localhost:1,2=localhost:2", true)]
    [InlineData("1=localhost:1,2=localhost:2,3=localhost:3:observer", true)]
    [InlineData("1=localhost:1,2=localhost:2,3=localhost:3", false)]
    [InlineData("1=localhost:1 --no-founding false", false)]
    public void Empty_folder_needs_the_option_with_fewer_than_three_voters(string servers, bool waits) =>
        Assert.Equal(waits, Read($"--server-id 1 --ensemble {servers}".Split(' ')).NoEmptyFounding);

    [Fact]
    public async Task Empty_folders_on_several_machines_need_a_permit()
    {
        File.WriteAllText(_folder.Combine("secret"), "the secret of the servers");
        string data = Directory.CreateDirectory(_folder.Combine("data")).FullName;
        string[] arguments =
        [
            "--ensemble", "1=localhost:1,2=localhost:2,3=c:1", "--server-id", "1", "--data-dir", data,
            "--ensemble-secret-file", _folder.Combine("secret"),
        ];
        Assert.True(Read(arguments).NoEmptyFounding);

        new FoundingFile(data).Create();

        Assert.False(Read(arguments).NoEmptyFounding);
        await DataFolder.Open(data, Genesis.State, Genesis.Znodes()).DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    private static Ensemble.EnsembleOptions Read(string[] arguments) => EnsembleOptionsReader.Read(
        SiloOptionsReader.Read(OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration));
}
