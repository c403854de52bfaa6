using System.Collections.Immutable;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Quotas;

namespace Moldau.Metadata.Control;

/// <summary>Handles AlterClientQuotas.</summary>
internal sealed class ClientQuotaControl(ControllerState state)
{
    private static readonly ImmutableArray<QuotaDefinition> OfClients =
    [
        new(QuotaNames.ProducerByteRate, long.MaxValue, "LONG"),
        new(QuotaNames.ConsumerByteRate, long.MaxValue, "LONG"),
        new(QuotaNames.RequestPercentage),
        new(QuotaNames.ControllerMutationRate),
    ];

    private static readonly ImmutableArray<QuotaDefinition> OfAddresses = [new(QuotaNames.ConnectionCreationRate, int.MaxValue, "INT")];

    /// <summary>
    /// Handles AlterClientQuotas (key 49), which sets and removes the quotas of users, client ids and IP addresses (KIP-546). Each entity
    /// changes entirely or not at all.
    /// </summary>
    /// <remarks>
    /// Error by entity: INVALID_REQUEST. The shell has resolved the names of <c>ip</c> entities. If an entity occurs twice, the first
    /// change applies and the response has an error, as in Kafka.
    /// </remarks>
    internal ControllerResult<AlterClientQuotasResponse> Alter(AlterClientQuotasRequest request)
    {
        var records = new List<MetadataRecord>();
        var results = new OrderedDictionary<ClientQuotaEntity, ApiError>();
        foreach (AlterClientQuotasRequest.EntryData entry in request.Entries)
        {
            ClientQuotaEntity entity = EntityOf(entry);
            bool isDuplicate = results.ContainsKey(entity) || entry.Ops.DistinctBy(static op => op.Key).Count() < entry.Ops.Count;
            results[entity] = isDuplicate ? Invalid($"Ignoring duplicate entity {entity}") : Alter(entity, entry, records);
        }

        var response = new AlterClientQuotasResponse();
        foreach ((ClientQuotaEntity entity, ApiError error) in results)
        {
            AlterClientQuotasResponse.EntryData result = response.Entries.Add();
            (result.ErrorCode, result.ErrorMessage) = ((short)error.Code, error.Message);
            foreach ((string type, string? name) in entity.Parts)
                result.Entity.Add(new AlterClientQuotasResponse.EntityData { EntityType = type, EntityName = name });
        }

        return new ControllerResult<AlterClientQuotasResponse>(request.ValidateOnly ? [] : records, response, true);
    }

    // If a type occurs twice, the last name counts, as in Kafka.
    private static ClientQuotaEntity EntityOf(AlterClientQuotasRequest.EntryData entry)
    {
        var parts = new SortedDictionary<string, string?>(StringComparer.Ordinal);
        foreach (AlterClientQuotasRequest.EntityData part in entry.Entity)
            parts[part.EntityType] = part.EntityName;
        return new ClientQuotaEntity([.. parts]);
    }

    private ApiError Alter(ClientQuotaEntity entity, AlterClientQuotasRequest.EntryData entry, List<MetadataRecord> records)
    {
        if (Check(entity) is { IsFailure: true } invalid)
            return invalid;
        ImmutableArray<QuotaDefinition> keys = entity.Parts[0].Key == QuotaNames.Ip ? OfAddresses : OfClients;
        IReadOnlyDictionary<string, double> current = state.Image.ClientQuotas.Of(entity);
        var changed = new List<MetadataRecord>();
        foreach (AlterClientQuotasRequest.OpData op in entry.Ops)
        {
            if (!op.Remove && Check(keys, op.Key, op.Value) is { IsFailure: true } error)
                return error;
            bool isSet = current.TryGetValue(op.Key, out double value);
            if (op.Remove ? isSet : !isSet || !value.Equals(op.Value))
                changed.Add(Record(entity, op));
        }

        records.AddRange(changed);
        return ApiError.None;
    }

    private static ApiError Check(ClientQuotaEntity entity)
    {
        if (entity.Parts.IsEmpty)
            return Invalid("Invalid empty client quota entity");
        foreach ((string type, string? name) in entity.Parts)
        {
            if (type is not (QuotaNames.User or QuotaNames.ClientId or QuotaNames.Ip))
                return Invalid($"Unhandled client quota entity type: {type}");
            if (name is { Length: 0 })
                return Invalid($"Empty {type} not supported");
            // The name service of the system ignores what follows a NUL.
            if (type == QuotaNames.Ip && name?.Any(char.IsControl) == true)
                return Invalid($"{name} is not a valid IP or resolvable host.");
        }

        return entity.Parts.Length > 1 && entity.Parts.Any(static part => part.Key == QuotaNames.Ip)
            ? Invalid("Invalid quota entity combination, IP entity should not be combined with User or ClientId")
            : ApiError.None;
    }

    private static ApiError Check(ImmutableArray<QuotaDefinition> keys, string name, double value)
    {
        if (keys.FirstOrDefault(key => key.Name == name) is not { } key)
            return Invalid($"Invalid configuration key {name}");
        if (!(value > 0))
            return Invalid($"Quota {name} must be greater than 0");
        if (key.WholeType is null)
            return ApiError.None;
        if (value > key.Max)
            return Invalid($"Proposed value for {name} is too large for {(key.WholeType == "INT" ? "an" : "a")} {key.WholeType}.");
        return value % 1 > 1e-6 ? Invalid($"{name} cannot be a fractional value.") : ApiError.None;
    }

    private static MetadataRecord Record(ClientQuotaEntity entity, AlterClientQuotasRequest.OpData op)
    {
        var record = new ClientQuotaRecord
        {
            Key = op.Key,
            Value = op.Remove ? 0 : op.Value,
            Remove = op.Remove,
        };
        foreach ((string type, string? name) in entity.Parts)
            record.Entity.Add(new ClientQuotaRecord.EntityData { EntityType = type, EntityName = name });
        return new MetadataRecord(record, 0);
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidRequest, reason);

    /// <summary>Represents a quota that can be set.</summary>
    /// <param name="Name">The name.</param>
    /// <param name="Max">The largest value of <paramref name="WholeType"/>.</param>
    /// <param name="WholeType">Kafka's name for the type if the value is a whole number; null otherwise.</param>
    private sealed record QuotaDefinition(string Name, double Max = double.PositiveInfinity, string? WholeType = null);
}
