namespace Coordination.Client.Tests.Hosting.Services;

/// <summary>How an application reaches the silos.</summary>
public enum Transport
{
    Tcp,
    Orleans,
}
