using System.Text.Json.Serialization;
using Coordination.Tool.Commands.Balancing;
using Coordination.Tool.Commands.Data.Searching;
using Coordination.Tool.Commands.Past;

namespace Coordination.Tool.Output;

/// <summary>The generated writers of all <see cref="JsonRecord"/> types.</summary>
/// <remarks>This mode builds no metadata of properties, which would delay each command. It supports no converters, and no encoder
/// in the options: <see cref="JsonOutput"/> gives the encoder to the writer.</remarks>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Serialization, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(DataJson)), JsonSerializable(typeof(StatJson)), JsonSerializable(typeof(ChildJson))]
[JsonSerializable(typeof(RemovalJson)), JsonSerializable(typeof(OperationJson)), JsonSerializable(typeof(AclJson))]
[JsonSerializable(typeof(QuotaJson)), JsonSerializable(typeof(TreeSize)), JsonSerializable(typeof(MatchJson))]
[JsonSerializable(typeof(ExportJson)), JsonSerializable(typeof(MoveJson)), JsonSerializable(typeof(ChangeJson))]
[JsonSerializable(typeof(UpdateJson)), JsonSerializable(typeof(WatchJson)), JsonSerializable(typeof(ContenderJson))]
[JsonSerializable(typeof(HistoryJson)), JsonSerializable(typeof(PastDataJson))]
[JsonSerializable(typeof(TopJson)), JsonSerializable(typeof(EndedSessionJson)), JsonSerializable(typeof(RestrictedJson))]
[JsonSerializable(typeof(SessionJson)), JsonSerializable(typeof(StatusJson)), JsonSerializable(typeof(EnsembleStatusJson))]
[JsonSerializable(typeof(RecoveryJson)), JsonSerializable(typeof(BackupJson)), JsonSerializable(typeof(RestoreJson))]
[JsonSerializable(typeof(FindingJson)), JsonSerializable(typeof(MigratedJson)), JsonSerializable(typeof(TakeoverJson))]
[JsonSerializable(typeof(ComparisonJson)), JsonSerializable(typeof(BalanceJson)), JsonSerializable(typeof(DatabaseRecoveryJson))]
[JsonSerializable(typeof(Commands.Operating.ConsoleLinkJson))]
[JsonSerializable(typeof(ChainJson)), JsonSerializable(typeof(UnlockedJson)), JsonSerializable(typeof(ZooCfgLineJson))]
[JsonSerializable(typeof(JobJson)), JsonSerializable(typeof(PartitionJson)), JsonSerializable(typeof(NextTickJson))]
[JsonSerializable(typeof(JobResultJson)), JsonSerializable(typeof(JobCommandJson)), JsonSerializable(typeof(JobPeriodJson))]
[JsonSerializable(typeof(DeadLetterJson)), JsonSerializable(typeof(PutBackJson))]
[JsonSerializable(typeof(DeletedLettersJson)), JsonSerializable(typeof(QueueJson))]
internal sealed partial class OutputJson : JsonSerializerContext;
