using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Client.Admin;

/// <summary>Defines what a part of a quota's entity names. A quota applies to users, client ids, both, or IP addresses.</summary>
public enum QuotaEntityType
{
    /// <summary>A user.</summary>
    User,

    /// <summary>A client id.</summary>
    ClientId,

    /// <summary>An IP address or host name.</summary>
    Ip,
}

/// <summary>Represents a part of the entity that a quota applies to.</summary>
/// <param name="Type">The type.</param>
/// <param name="Name">The name; null for the default, which applies to those without a quota of their own.</param>
public sealed record QuotaEntityPart(QuotaEntityType Type, string? Name);

/// <summary>Represents the quotas of an entity.</summary>
/// <param name="Entity">The entity: one part, or a user and a client id.</param>
/// <param name="Values">The quotas by name, such as <c>producer_byte_rate</c>.</param>
public sealed record ClientQuota(IReadOnlyList<QuotaEntityPart> Entity, IReadOnlyDictionary<string, double> Values);

/// <summary>Describes and changes the quotas of clients (KIP-546). See <see cref="AdminClient"/>.</summary>
public sealed class QuotaAdmin
{
    private const sbyte Exact = 0,
        Default = 1,
        Any = 2;

    private static readonly string[] TypeNames = ["user", "client-id", "ip"];

    private readonly AdminRequests requests;

    internal QuotaAdmin(AdminRequests requests) => this.requests = requests;

    /// <summary>Returns all quotas (DescribeClientQuotas).</summary>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The client is not allowed to see quotas, or no broker can be reached.</exception>
    public Task<IReadOnlyList<ClientQuota>> ListAsync(CancellationToken cancellation = default) =>
        DescribeAsync(new DescribeClientQuotasRequest(), cancellation);

    /// <summary>Returns the quotas of entities of one type, those in combination with others included (DescribeClientQuotas).</summary>
    /// <param name="type">The type.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The client is not allowed to see quotas, or no broker can be reached.</exception>
    public Task<IReadOnlyList<ClientQuota>> ListAsync(QuotaEntityType type, CancellationToken cancellation = default) =>
        DescribeAsync(
            new DescribeClientQuotasRequest
            {
                Components =
                [
                    new()
                    {
                        EntityType = TypeNames[(int)type],
                        MatchType = Any,
                        Match = null,
                    },
                ],
            },
            cancellation
        );

    /// <summary>Returns the quotas that are set for an entity; empty if there are none (DescribeClientQuotas).</summary>
    /// <param name="entity">The entity.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">The entity is invalid, or no broker can be reached.</exception>
    public async Task<IReadOnlyDictionary<string, double>> DescribeAsync(
        IReadOnlyCollection<QuotaEntityPart> entity,
        CancellationToken cancellation = default
    )
    {
        var request = new DescribeClientQuotasRequest { Strict = true };
        foreach (QuotaEntityPart part in entity)
            request.Components.Add(
                new DescribeClientQuotasRequest.ComponentData
                {
                    EntityType = TypeNames[(int)part.Type],
                    MatchType = part.Name is null ? Default : Exact,
                    Match = part.Name,
                }
            );
        return await DescribeAsync(request, cancellation) is [var found, ..] ? found.Values : new Dictionary<string, double>();
    }

    /// <summary>Sets and removes quotas of an entity, all or none (AlterClientQuotas).</summary>
    /// <param name="entity">The entity.</param>
    /// <param name="changes">The new values by name; null removes the quota.</param>
    /// <param name="validateOnly">Whether to check the changes without applying them.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">A quota or the entity is invalid, or the client is not allowed to change quotas.</exception>
    public async Task AlterAsync(
        IReadOnlyCollection<QuotaEntityPart> entity,
        IReadOnlyDictionary<string, double?> changes,
        bool validateOnly = false,
        CancellationToken cancellation = default
    )
    {
        var entry = new AlterClientQuotasRequest.EntryData
        {
            Entity =
            [
                .. entity.Select(static part => new AlterClientQuotasRequest.EntityData
                {
                    EntityType = TypeNames[(int)part.Type],
                    EntityName = part.Name,
                }),
            ],
            Ops =
            [
                .. changes.Select(static change => new AlterClientQuotasRequest.OpData
                {
                    Key = change.Key,
                    Value = change.Value ?? 0,
                    Remove = change.Value is null,
                }),
            ],
        };
        AlterClientQuotasResponse response = await requests.AnyAsync(
            "quotas",
            ApiKey.AlterClientQuotas,
            _ => new AlterClientQuotasRequest { ValidateOnly = validateOnly, Entries = [entry] },
            static response =>
                response.Entries.Count == 1 ? AdminRequests.Retriable(response.Entries[0].ErrorCode) : ErrorCode.UnknownServerError,
            cancellation
        );
        if (response.Entries[0] is { ErrorCode: not 0 } failed)
            throw KafkaException.Of((ErrorCode)failed.ErrorCode, "quotas", failed.ErrorMessage);
    }

    private async Task<IReadOnlyList<ClientQuota>> DescribeAsync(DescribeClientQuotasRequest request, CancellationToken cancellation)
    {
        DescribeClientQuotasResponse response = await requests.AnyAsync(
            "quotas",
            ApiKey.DescribeClientQuotas,
            _ => request,
            static response => AdminRequests.Retriable(response.ErrorCode),
            cancellation
        );
        if (response.ErrorCode != 0)
            throw KafkaException.Of((ErrorCode)response.ErrorCode, "quotas", response.ErrorMessage);
        return [.. (response.Entries ?? []).Select(Read)];
    }

    // Users come first, as people name them.
    private static ClientQuota Read(DescribeClientQuotasResponse.EntryData entry) =>
        new(
            [
                .. entry
                    .Entity.Select(static part => new QuotaEntityPart(
                        (QuotaEntityType)Math.Max(0, Array.IndexOf(TypeNames, part.EntityType)),
                        part.EntityName
                    ))
                    .OrderBy(static part => part.Type),
            ],
            entry.Values.ToDictionary(static value => value.Key, static value => value.Value, StringComparer.Ordinal)
        );
}
