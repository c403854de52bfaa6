using System.Collections.Immutable;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>
/// Represents the entity of a quota: some of user, client-id and ip, each with a name, or null for the default. Ordered by type.
/// </summary>
public sealed record ClientQuotaEntity(ImmutableArray<KeyValuePair<string, string?>> Parts) : IComparable<ClientQuotaEntity>
{
    /// <summary>Returns the entity of a record. The order of its parts does not matter.</summary>
    public static ClientQuotaEntity From(ClientQuotaRecord record) =>
        new([
            .. record
                .Entity.Select(part => KeyValuePair.Create(part.EntityType, part.EntityName))
                .OrderBy(part => part.Key, StringComparer.Ordinal),
        ]);

    public int CompareTo(ClientQuotaEntity? other)
    {
        if (other is null)
            return 1;
        for (int i = 0; i < Math.Min(Parts.Length, other.Parts.Length); i++)
        {
            int order = string.CompareOrdinal(Parts[i].Key, other.Parts[i].Key);
            if (order == 0)
                order = string.CompareOrdinal(Parts[i].Value, other.Parts[i].Value);
            if (order != 0)
                return order;
        }

        return Parts.Length.CompareTo(other.Parts.Length);
    }

    public bool Equals(ClientQuotaEntity? other) => CompareTo(other) == 0;

    /// <summary>Returns the entity as Kafka prints it.</summary>
    public override string ToString() =>
        $"ClientQuotaEntity(entries={{{string.Join(", ", Parts.Select(static part => $"{part.Key}={part.Value ?? "null"}"))}}})";

    public override int GetHashCode() => Parts.Length == 0 ? 0 : HashCode.Combine(Parts[0].Key, Parts[0].Value, Parts.Length);
}

/// <summary>Represents the client quotas by entity and key, such as <c>producer_byte_rate</c>. Immutable.</summary>
public sealed record ClientQuotasImage
{
    /// <summary>An image without quotas.</summary>
    public static readonly ClientQuotasImage Empty = new();

    /// <summary>Gets the entities that have quotas.</summary>
    public ImmutableSortedDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>> Entities { get; init; } =
        ImmutableSortedDictionary<ClientQuotaEntity, ImmutableSortedDictionary<string, double>>.Empty;

    /// <summary>Returns the quotas of an entity by key; empty if there are none.</summary>
    public ImmutableSortedDictionary<string, double> Of(ClientQuotaEntity entity) =>
        Entities.GetValueOrDefault(entity, ImmutableSortedDictionary<string, double>.Empty);

    internal ClientQuotasImage Replay(ClientQuotaRecord record)
    {
        ClientQuotaEntity entity = ClientQuotaEntity.From(record);
        ImmutableSortedDictionary<string, double> quotas = Entities.GetValueOrDefault(
            entity,
            ImmutableSortedDictionary.Create<string, double>(StringComparer.Ordinal)
        );
        quotas = record.Remove ? quotas.Remove(record.Key) : quotas.SetItem(record.Key, record.Value);
        return this with { Entities = quotas.IsEmpty ? Entities.Remove(entity) : Entities.SetItem(entity, quotas) };
    }
}
