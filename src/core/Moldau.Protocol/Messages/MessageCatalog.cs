namespace Moldau.Protocol.Messages;

/// <summary>All messages of the protocol, by name, API key and record id. Uses no reflection.</summary>
public static partial class MessageCatalog
{
    private static readonly Lazy<MessageSchema[]> Schemas = new(ListSchemas);

    /// <summary>Gets the schemas of all messages. The first access parses all of them, so only tools should use it.</summary>
    public static IReadOnlyList<MessageSchema> All => Schemas.Value;

    /// <summary>Creates a message by its name. Returns null for an unknown name.</summary>
    public static IMessage? Create(string name) => CreateByName(name);

    /// <summary>
    /// Returns the schema of an API's request, which contains the API's versions and listeners. Returns null for an unknown key.
    /// </summary>
    public static MessageSchema? SchemaOfRequest(ApiKey key) => SchemaByRequestKey(key);

    /// <summary>Creates a request by its API key. Returns null for an unknown key. Requests of removed APIs have no versions.</summary>
    public static IRequest? CreateRequest(ApiKey key) => CreateByRequestKey(key);

    /// <summary>Creates a response by its API key. Returns null for an unknown key. Responses of removed APIs have no versions.</summary>
    public static IResponse? CreateResponse(ApiKey key) => CreateByResponseKey(key);

    /// <summary>Creates a record of the metadata log by its id. Returns null for an unknown id.</summary>
    public static IMessage? CreateMetadataRecord(short id) => CreateByRecordId("metadata", "metadata", id);

    /// <summary>Creates a record of the remote log metadata topic by its id. Returns null for an unknown id.</summary>
    public static IMessage? CreateRemoteLogRecord(short id) => CreateByRecordId("storage", "metadata", id);

    /// <summary>Creates a record key of a coordinator's topic by the id in its first two bytes. Returns null for an unknown id.</summary>
    public static IMessage? CreateCoordinatorKey(CoordinatorKind coordinator, short id) =>
        CreateByRecordId(KindOf(coordinator), "coordinator-key", id);

    /// <summary>Creates a record value of a coordinator's topic by the id of its key. Returns null for an unknown id.</summary>
    public static IMessage? CreateCoordinatorValue(CoordinatorKind coordinator, short id) =>
        CreateByRecordId(KindOf(coordinator), "coordinator-value", id);

    private static string KindOf(CoordinatorKind coordinator) =>
        coordinator switch
        {
            CoordinatorKind.Group => "group-coordinator",
            CoordinatorKind.Transaction => "transaction-coordinator",
            _ => "share-coordinator",
        };
}

/// <summary>Coordinators that store their state in a topic.</summary>
public enum CoordinatorKind
{
    /// <summary><c>__consumer_offsets</c>.</summary>
    Group,

    /// <summary><c>__transaction_state</c>.</summary>
    Transaction,

    /// <summary><c>__share_group_state</c>.</summary>
    Share,
}
