using Coordination.Grains;
using Coordination.Protocol;

namespace Coordination.Server.Tests;

/// <summary>Assertions for <see cref="ZnodeException"/>.</summary>
internal static class ZnodeAssert
{
    public static async Task FailsAsync(ErrorCode code, Func<Task> call)
    {
        var exception = await Assert.ThrowsAsync<ZnodeException>(call);
        Assert.Equal(code, exception.Code);
    }
}
