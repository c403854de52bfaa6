using System.Reflection;
using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Handlers.Scaling;

/// <summary>Specifies what the elements of a long array name.</summary>
internal enum Naming
{
    /// <summary>Each another topic or partition that exists.</summary>
    Existing,

    /// <summary>Each another one that does not exist.</summary>
    Unknown,

    /// <summary>All the same.</summary>
    Repeated,
}

/// <summary>Represents what the requests of <see cref="LongRequest"/> refer to.</summary>
/// <param name="Topics">Topics with one partition.</param>
/// <param name="Wide">A topic with as many partitions as there are such topics.</param>
/// <param name="Values">The values of fields that only the node knows, by their names.</param>
internal sealed record NamedThings(
    IReadOnlyList<(string Name, Uuid Id)> Topics,
    (string Name, Uuid Id) Wide,
    IReadOnlyDictionary<string, object> Values
);

/// <summary>Builds requests from their schema, in which one array is long and all others have one element or none.</summary>
/// <param name="Api">The API.</param>
/// <param name="Version">A version that has the array.</param>
/// <param name="Path">The fields that lead to the array, itself included.</param>
/// <param name="Naming">What its elements name.</param>
internal sealed record LongRequest(ApiKey Api, short Version, IReadOnlyList<FieldSchema> Path, Naming Naming)
{
    // Requests with these are refused, or mean something else.
    private static readonly HashSet<string> Omitted =
    [
        "Assignments",
        "ForgottenTopicsData",
        "AcknowledgementBatches",
        "ActiveTasks",
        "StandbyTasks",
        "WarmupTasks",
        "TaskOffsets",
        "TaskEndOffsets",
        "CopartitionGroups",
        "SourceTopicRegex",
        "RepartitionSinkTopics",
        "RepartitionSourceTopics",
        "StateChangelogTopics",
        "Deletions",
    ];

    private static readonly Dictionary<string, object> Constants = new()
    {
        ["Acks"] = 1,
        ["TimeoutMs"] = 30_000,
        ["SessionTimeoutMs"] = 1_800_000,
        ["RebalanceTimeoutMs"] = 30_000,
        ["ReplicaId"] = -1,
        ["MaxBytes"] = 1_000_000,
        ["PartitionMaxBytes"] = 1000,
        ["MaxRecords"] = 10,
        ["Timestamp"] = -1,
        ["NumPartitions"] = 1,
        ["ReplicationFactor"] = 1,
        ["Count"] = 2,
        ["ValidateOnly"] = true,
        ["AllowAutoTopicCreation"] = false,
        ["ResourceType"] = 2,
        ["ResourceTypeFilter"] = 2,
        ["ResourcePatternType"] = 3,
        ["PatternTypeFilter"] = 3,
        ["Operation"] = 3,
        ["PermissionType"] = 3,
        ["Principal"] = "User:u",
        ["Host"] = "*",
        ["ProtocolType"] = "consumer",
        ["ProtocolName"] = "range",
        ["ProcessId"] = "process",
        ["Path"] = "/none",
        ["PrincipalFilter"] = "User:u",
        ["HostFilter"] = "*",
        ["EntityType"] = "user",
        ["Mechanism"] = 1,
        ["Iterations"] = 4096,
        ["BrokerId"] = 1,
        ["AcknowledgeTypes"] = 1,
    };

    private int built;

    /// <summary>Returns a request for each array of an API and each naming, in the highest version that has the array.</summary>
    public static IEnumerable<LongRequest> AllOf(ApiKey api, short lowest, short highest) =>
        from path in ArraysIn(MessageCatalog.SchemaOfRequest(api)!.Fields)
        let versions = path.Aggregate(new VersionRange(lowest, highest), static (range, field) => range.Intersect(field.Versions))
        where !versions.IsEmpty
        from naming in Enum.GetValues<Naming>()
        select new LongRequest(api, versions.Highest, path, naming);

    /// <summary>Returns a request whose array has a number of elements.</summary>
    public IRequest Build(int elements, NamedThings things)
    {
        built++;
        IRequest request = MessageCatalog.CreateRequest(Api)!;
        Fill(request, request.Schema.Fields, new Place(things, elements));
        return request;
    }

    public override string ToString() => $"{Api} v{Version} {string.Join('.', Path.Select(static field => field.PropertyName))} ({Naming})";

    private static IEnumerable<FieldSchema[]> ArraysIn(IReadOnlyList<FieldSchema> fields) =>
        fields.SelectMany(static field =>
            ArraysIn(field.Struct?.Fields ?? [])
                .Concat(
                    field.IsArray
                        ?
                        [
                            [],
                        ]
                        : []
                )
                .Select(rest => (FieldSchema[])[field, .. rest])
        );

    private void Fill(object message, IReadOnlyList<FieldSchema> fields, Place place)
    {
        foreach (FieldSchema field in fields.Where(field => field.Versions.Contains(Version)))
        {
            PropertyInfo property = message.GetType().GetProperty(field.PropertyName)!;
            bool isOnPath = place.Index is null && place.Depth < Path.Count && Path[place.Depth] == field;
            if (!isOnPath && IsOmitted(field))
                SetOmitted(message, property, field);
            else if (field.IsArray)
                property.SetValue(message, ArrayOf(property.PropertyType, field, isOnPath, place));
            else if (ValueOf(property.PropertyType, field, place with { Depth = isOnPath ? place.Depth + 1 : int.MaxValue }) is { } value)
                property.SetValue(message, value);
        }
    }

    private bool IsOmitted(FieldSchema field) =>
        Omitted.Contains(field.PropertyName)
        || field.PropertyName is "Cursor" or "ReplicaState" or "UserEndpoint"
        || (Api, field.PropertyName) is (ApiKey.ConsumerGroupHeartbeat, "TopicPartitions") or (ApiKey.CreateTopics, "Configs");

    private void SetOmitted(object message, PropertyInfo property, FieldSchema field)
    {
        if (field.IsArray)
            property.SetValue(message, Api == ApiKey.CreatePartitions ? null : Activator.CreateInstance(property.PropertyType));
    }

    private object ArrayOf(Type type, FieldSchema field, bool isOnPath, Place place)
    {
        bool isLong = isOnPath && place.Depth == Path.Count - 1;
        Type element = type.GetGenericArguments()[0];
        var items = Array.CreateInstance(element, isLong ? place.Elements : 1);
        for (int i = 0; i < items.Length; i++)
        {
            Place inner = place with { Depth = isOnPath ? place.Depth + 1 : int.MaxValue };
            if (isLong)
                inner = inner with { Index = Naming == Naming.Repeated ? 0 : i, NamesTopics = NamesTopic(field) };
            items.SetValue(ValueOf(element, field, inner) ?? (element == typeof(string) ? "name" : null), i);
        }

        return Activator.CreateInstance(type, items)!;
    }

    private bool NamesTopic(FieldSchema field) => IsTopic(field) || (field.Struct?.Fields.Any(NamesTopic) ?? false);

    private bool IsTopic(FieldSchema field) =>
        field.EntityType == "topicName"
        || field.PropertyName is "TopicId" or "ResourceName" or "ResourceNameFilter"
        || (Api, field.PropertyName) is (ApiKey.DescribeLogDirs, "Topic");

    // Null keeps the default.
    private object? ValueOf(Type type, FieldSchema field, Place place)
    {
        if (field.Struct is { } nested)
        {
            object message = Activator.CreateInstance(type)!;
            Fill(message, nested.Fields, place);
            return message;
        }

        object? value = Special(field, place)
            ?? place.Things.Values.GetValueOrDefault(field.PropertyName)
            ?? Constants.GetValueOrDefault(field.PropertyName);
        value ??= field.Kind switch
        {
            FieldKind.Records => new RecordBytes(Batches.Of(1, "value")),
            FieldKind.String when field.IsArray || field.NullableVersions.IsEmpty => $"name-{place.Index}",
            FieldKind.Uuid when field.IsArray => new Uuid(7, place.Index ?? 0),
            FieldKind.Int32 or FieldKind.Int64 when field.IsArray => field.EntityType == "brokerId"
                ? 1 + (place.Index ?? 0)
                : place.Index ?? 0,
            _ => null,
        };
        return value is IConvertible and not string ? Convert.ChangeType(value, type, null) : value;
    }

    private object? Special(FieldSchema field, Place place)
    {
        if (IsTopic(field))
        {
            (string name, Uuid id) =
                Api == ApiKey.CreateTopics && place.Index is null ? ("new", Uuid.Zero)
                : place.Index is not { } i ? place.Things.Wide
                : Naming == Naming.Unknown ? ($"unknown-{i}", new Uuid(9, i))
                : place.Things.Topics[i];
            return field.Kind != FieldKind.Uuid ? name
                : Api == ApiKey.DeleteTopics ? Uuid.Zero
                : id;
        }

        return (Api, field.PropertyName) switch
        {
            (_, "Partition" or "Partitions" or "PartitionIndex" or "PartitionIndexes" or "Index") when field.Kind == FieldKind.Int32 =>
                place.NamesTopics ? 0 : (place.Index ?? 0) + (Naming == Naming.Unknown ? place.Things.Topics.Count : 0),
            (ApiKey.CreateTopics, "ValidateOnly") => Path.Count > 1,
            (ApiKey.CreateTopics, "NumPartitions" or "ReplicationFactor") when Path is [_, { Name: "Assignments" }, ..] => -1,
            (_, "FirstOffset" or "LastOffset") => place.Index ?? 0,
            (_, "GroupId") when place.Index is null => GroupId(),
            (ApiKey.JoinGroup, "MemberId") => "",
            (ApiKey.JoinGroup, "GroupInstanceId") => "instance",
            (ApiKey.OffsetCommit or ApiKey.TxnOffsetCommit, "MemberId") => "",
            (ApiKey.ShareFetch or ApiKey.ShareAcknowledge, "MemberId") => "member",
            (_, "ShareSessionEpoch") => 1,
            (ApiKey.ShareFetch, "MaxWaitMs") => 100,
            (ApiKey.AlterConfigs or ApiKey.IncrementalAlterConfigs, "Name") when place.NamesTopics => "retention.ms",
            (ApiKey.AlterConfigs or ApiKey.IncrementalAlterConfigs or ApiKey.CreateTopics, "Value") => "1000",
            (ApiKey.AlterClientQuotas, "EntityName") => $"name-{place.Index}",
            (ApiKey.AlterClientQuotas, "Key") when Path.Count == 1 => "producer_byte_rate",
            (ApiKey.AlterClientQuotas, "Value") => 1000,
            (ApiKey.AlterUserScramCredentials, "Salt" or "SaltedPassword") => new byte[32],
            (not ApiKey.Produce, "TransactionalId" or "V3AndBelowTransactionalId") when place.Index is null => "transaction",
            _ => null,
        };
    }

    // Requests for offsets find those of earlier ones. Members join new groups, so that each request has the same to do.
    private string GroupId() =>
        Api switch
        {
            ApiKey.OffsetCommit or ApiKey.TxnOffsetCommit or ApiKey.OffsetFetch or ApiKey.OffsetDelete => "offsets",
            ApiKey.JoinGroup or ApiKey.ConsumerGroupHeartbeat or ApiKey.ShareGroupHeartbeat or ApiKey.StreamsGroupHeartbeat =>
                $"{this} {built}",
            _ => "shared",
        };

    /// <summary>Represents where a field is.</summary>
    /// <param name="Things">What fields can name.</param>
    /// <param name="Elements">The length of the long array.</param>
    /// <param name="Depth">How many fields of the path lead here; more than it has if this place is not on it.</param>
    /// <param name="Index">The number of the element of the long array that the field is in; null outside it.</param>
    /// <param name="NamesTopics">Whether that element names a topic.</param>
    private sealed record Place(NamedThings Things, int Elements, int Depth = 0, int? Index = null, bool NamesTopics = false);
}
