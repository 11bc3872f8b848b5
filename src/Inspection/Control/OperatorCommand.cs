namespace Coordination.Inspection.Control;

/// <summary>The requests of <c>coordination ensemble</c>. Each has a string with servers, and is answered with the
/// leader's <c>CommandResult</c> in JSON. The numbers are part of the protocol.</summary>
internal enum OperatorCommand
{
    Status = 0,
    Add = 1,
    Remove = 2,
    Replace = 3,
    Transfer = 4,
}
