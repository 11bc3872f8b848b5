namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>The response to <c>diag</c>, which ZooKeeper does not have.</summary>
internal interface IDiagnosisReport
{
    string ToJson();
}
