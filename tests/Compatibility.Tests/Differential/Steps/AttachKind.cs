namespace Coordination.Compatibility.Tests.Differential.Steps;

internal enum AttachKind
{
    WithPassword,
    AfterDisconnecting,
    WithWrongPassword,
    WithoutPassword,

    /// <summary>While a client with the right password is connected.</summary>
    WithWrongPasswordWhileConnected,

    /// <summary>The client reports a later zxid than the server has.</summary>
    WithLaterZxid,
}
