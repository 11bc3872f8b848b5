using System.Reflection;
using Coordination.Hooks;

namespace Coordination.Hosting.Clustering;

/// <summary>The status of Orleans' silo, which no public method changes.</summary>
internal sealed class OrleansStatus
{
    private readonly object _silo;
    private readonly PropertyInfo _property;
    private readonly object _running;

    /// <param name="silo">A silo that has not begun to start.</param>
    public OrleansStatus(object silo)
    {
        var property = silo.GetType().GetProperty("SystemStatus", BindingFlags.Instance | BindingFlags.NonPublic);
        if (property is not { CanRead: true, CanWrite: true })
            throw OrleansHook.Failure(nameof(OrleansStatus), "the silo has no writable property SystemStatus");
        (_silo, _property) = (silo, property);
        _running = property.PropertyType.GetField("Running")?.GetValue(null)
            ?? throw OrleansHook.Failure(nameof(OrleansStatus), "SystemStatus has no value Running");
        if (!IsCreated)
            throw OrleansHook.Failure(nameof(OrleansStatus), $"a new silo is {property.GetValue(silo)} instead of Created");
    }

    public bool IsCreated => $"{_property.GetValue(_silo)}" == "Created";

    public void SetRunning() => _property.SetValue(_silo, _running);
}
