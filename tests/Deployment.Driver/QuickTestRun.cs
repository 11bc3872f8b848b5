using System.Reflection;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Coordination.Deployment.Driver;

/// <summary>Runs the quick tests of an assembly with xunit's default options, and prints the results.</summary>
internal sealed class QuickTestRun
    : Xunit.LongLivedMarshalByRefObject, IMessageSink, ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
{
    private readonly List<ITestCase> _tests = [];
    private readonly TaskCompletionSource _discovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _hasFailed;

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(Assembly assembly)
    {
        using var framework = new XunitTestFramework(this);
        framework.GetDiscoverer(Reflector.Wrap(assembly)).Find(includeSourceInformation: false, this, this);
        await _discovered.Task;
        framework.GetExecutor(assembly.GetName()).RunTests(_tests, this, this);
        await _finished.Task;
        return _hasFailed ? 1 : 0;
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        switch (message)
        {
            case ITestCaseDiscoveryMessage found when !found.TestCase.Traits.Keys.Any(static key => key is "Length" or "Needs"):
                _tests.Add(found.TestCase);
                break;
            case IDiscoveryCompleteMessage:
                _discovered.SetResult();
                break;
            case ITestSkipped skipped:
                Console.WriteLine($"skipped: {skipped.Test.DisplayName}: {skipped.Reason}");
                break;
            case IFailureInformation failure:
                _hasFailed = true;
                Console.WriteLine($"failed: {(message as ITestMessage)?.Test.DisplayName}");
                Console.WriteLine(string.Join('\n', failure.Messages.Concat(failure.StackTraces)));
                break;
            case ITestAssemblyFinished total:
                Console.WriteLine($"{total.TestsRun - total.TestsFailed - total.TestsSkipped} passed");
                _finished.SetResult();
                break;
        }
        return true;
    }

    public TValue GetValue<TValue>(string name) => default!;

    public void SetValue<TValue>(string name, TValue value) => throw new NotSupportedException();
}
