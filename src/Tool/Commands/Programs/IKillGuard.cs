namespace Coordination.Tool.Commands.Programs;

/// <summary>Kills a program and its descendants if this process ends before it has disposed of the guard.</summary>
internal interface IKillGuard : IDisposable
{
    /// <summary>Starts the program under the guard.</summary>
    /// <param name="start">Starts the program, and returns the id of its process.</param>
    int Start(Func<int> start);
}
