namespace Coordination.Protocol;

/// <summary>ZooKeeper's operation codes.</summary>
public enum OperationCode
{
    /// <summary>Creates a znode.</summary>
    Create = 1,

    /// <summary>Deletes a znode.</summary>
    Delete = 2,

    /// <summary>Gets the Stat, or finds out that a znode does not exist.</summary>
    Exists = 3,

    /// <summary>Gets data and Stat.</summary>
    GetData = 4,

    /// <summary>Sets the data.</summary>
    SetData = 5,

    /// <summary>Gets the ACL.</summary>
    GetAcl = 6,

    /// <summary>Sets the ACL.</summary>
    SetAcl = 7,

    /// <summary>Lists the children.</summary>
    GetChildren = 8,

    /// <summary>Waits until the server has applied all earlier writes.</summary>
    Sync = 9,

    /// <summary>Keeps the session alive.</summary>
    Ping = 11,

    /// <summary>Lists the children and gets the Stat.</summary>
    GetChildren2 = 12,

    /// <summary>Checks a version; only in a multi.</summary>
    Check = 13,

    /// <summary>Executes several writes atomically.</summary>
    Multi = 14,

    /// <summary>Creates a znode and returns its Stat.</summary>
    Create2 = 15,

    /// <summary>Changes the members of the ensemble.</summary>
    Reconfig = 16,

    /// <summary>Checks whether a watch is set.</summary>
    CheckWatches = 17,

    /// <summary>Removes watches of the connection.</summary>
    RemoveWatches = 18,

    /// <summary>Creates a container and returns its Stat.</summary>
    CreateContainer = 19,

    /// <summary>Creates a znode with a time to live and returns its Stat.</summary>
    CreateTtl = 21,

    /// <summary>Executes several reads of the same state.</summary>
    MultiRead = 22,

    /// <summary>Opens a session. Clients do not send it.</summary>
    CreateSession = -10,

    /// <summary>Closes the session.</summary>
    CloseSession = -11,

    /// <summary>Adds an identity to the connection.</summary>
    Auth = 100,

    /// <summary>Lists the session's ephemerals below a prefix.</summary>
    GetEphemerals = 103,

    /// <summary>Counts the descendants of a znode.</summary>
    GetAllChildrenNumber = 104,

    /// <summary>Gets the connection's identities.</summary>
    WhoAmI = 107,

    /// <summary>Restores watches after a reconnect.</summary>
    SetWatches = 101,

    /// <summary>Restores watches after a reconnect, including those of addWatch.</summary>
    SetWatches2 = 105,

    /// <summary>Sets a watch that stays set after it fires.</summary>
    AddWatch = 106,

    /// <summary>Sends a token of a SASL login.</summary>
    Sasl = 102,

    /// <summary>In the results of a multi: a failed operation.</summary>
    Error = -1,

    // The extensions.

    /// <summary>Sends a write that the client may repeat, and that is executed once.</summary>
    Once = 7001,

    /// <summary>Sets a watch that starts at a zxid.</summary>
    WatchFrom = 7002,

    /// <summary>Lists a page of the children.</summary>
    GetChildrenPage = 7003,

    /// <summary>Deletes a znode and all its descendants.</summary>
    DeleteTree = 7004,

    /// <summary>Checks that a znode still is the one that a zxid has created; only in a multi.</summary>
    CheckHeld = 7005,

    /// <summary>Reads a chunk of a backup.</summary>
    Backup = 7006,

    /// <summary>Searches the log for past changes or a past state, and reads a chunk of the result.</summary>
    History = 7012,

    /// <summary>Controls a silo that follows a ZooKeeper ensemble.</summary>
    Migrate = 7007,

    /// <summary>Shows or changes the servers of an ensemble of silos.</summary>
    Ensemble = 7008,

    /// <summary>Moves the connections of clients to other silos.</summary>
    Balance = 7009,

    /// <summary>Reports the busiest clients and paths.</summary>
    Top = 7020,

    /// <summary>Ends the session of another client.</summary>
    EndSession = 7021,

    /// <summary>Lists, sets or lifts the limits and blocks of clients.</summary>
    Restrict = 7022,

    /// <summary>Returns a ticket for calls of the grains, on a connection through a grain.</summary>
    Ticket = 7023,

    /// <summary>Returns a link that logs in to the silo's console.</summary>
    ConsoleLink = 7024,
}
