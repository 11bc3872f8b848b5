namespace Coordination.Client.Connecting;

/// <summary>Provides the user and the password for each login, so that they can change while a client runs. Several clients can
/// share it.</summary>
internal interface ISaslSource
{
    /// <summary>Returns the present credential. An exception fails only this connection attempt.</summary>
    SaslCredential Read();

    /// <summary>Reports that a server has rejected the credential.</summary>
    void Rejected();
}
