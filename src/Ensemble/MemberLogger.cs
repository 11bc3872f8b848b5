using System.Net;
using Microsoft.Extensions.Logging;

namespace Coordination.Ensemble;

/// <summary>The messages of a member for the operator.</summary>
internal sealed partial class MemberLogger(ILogger<EnsembleNode> logger)
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Server {Server} leads the ensemble in epoch {Epoch}")]
    public partial void NewLeader(int server, long epoch);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Slow log write: the disk of this server took {Milliseconds} ms to flush in {Folder}")]
    public partial void SlowFlush(long milliseconds, string folder);

    [LoggerMessage(Level = LogLevel.Error, Message = "Full disk: this server stores no writes until there is room: {Cause}")]
    public partial void WaitingForRoom(string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Waiting for the ensemble: {Obstacle}")]
    public partial void Waiting(string obstacle);

    [LoggerMessage(Level = LogLevel.Information, Message = "The ensemble has the voters {Voters} and the learners {Learners}")]
    public partial void Members(string voters, string learners);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot connect to server {Server}; retrying: {Reason}")]
    public partial void CannotConnect(int server, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Connected to server {Server}")]
    public partial void Connected(int server);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Lost the connection to server {Server}: {Reason}")]
    public partial void Disconnected(int server, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Rejecting a connection of {Remote} on the port for servers: {Reason}")]
    public partial void Rejected(EndPoint? remote, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Sending a checkpoint of {Bytes} bytes to server {Server}")]
    public partial void CheckpointSending(long bytes, int server);

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Sent the checkpoint to server {Server}: {Bytes} bytes, and the log up to zxid 0x{Zxid:x}")]
    public partial void CheckpointSent(int server, long bytes, long zxid);

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "Cannot transfer the checkpoint to or from server {Server}; retrying: {Reason}")]
    public partial void TransferFailed(int server, string reason);

    [LoggerMessage(
        Level = LogLevel.Information, Message = "Installed the checkpoint of the leader, with the log up to zxid 0x{Zxid:x}")]
    public partial void CheckpointInstalled(long zxid);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Trimming the log up to the checkpoint, because the disk is almost full "
        + "while this server catches up. Its history and undo lose these rows")]
    public partial void TrimmingForCatchUp();

    [LoggerMessage(Level = LogLevel.Error, Message = "Found damaged data; repairing it when the other servers allow: {Cause}")]
    public partial void Damaged(string cause);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Moving the files to the subfolder 'damaged', and joining the ensemble with an empty folder: {Cause}")]
    public partial void GivingUp(string cause);

    [LoggerMessage(Level = LogLevel.Information, Message = "Sent the checkpoint to server {Server} for its repair: {Bytes} bytes")]
    public partial void RepairSent(int server, long bytes);

    [LoggerMessage(Level = LogLevel.Error, Message = "Read error in the data folder. Check the disk: {Cause}")]
    public partial void ReadFailed(string cause);

    [LoggerMessage(
        Level = LogLevel.Error, Message = "Cannot read the data folder; not voting, keeping its files, and retrying: {Cause}")]
    public partial void Suspended(string cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The data folder can be read again; rejoining the ensemble. Check the disk")]
    public partial void Resumed();

    [LoggerMessage(Level = LogLevel.Warning, Message = "Repaired the data of this server. Check its disk")]
    public partial void Repaired();
}
