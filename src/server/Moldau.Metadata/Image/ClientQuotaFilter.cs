using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security.Quotas;

namespace Moldau.Metadata.Image;

/// <summary>
/// Selects quotas as DescribeClientQuotas asks for them (KIP-546): for each entity type a name, the default, or any of both.
/// </summary>
public sealed class ClientQuotaFilter
{
    private const sbyte Exact = 0,
        OnlyDefault = 1,
        Any = 2;

    private readonly SortedDictionary<string, (sbyte Match, string? Name)> wanted = new(StringComparer.Ordinal);
    private readonly bool isStrict;

    private ClientQuotaFilter(bool isStrict) => this.isStrict = isStrict;

    /// <summary>
    /// Reads the filter of a request. Returns INVALID_REQUEST if it contradicts itself, and UNSUPPORTED_VERSION for an unknown entity type.
    /// </summary>
    public static ApiError TryRead(DescribeClientQuotasRequest request, out ClientQuotaFilter filter)
    {
        filter = new ClientQuotaFilter(request.Strict);
        foreach (DescribeClientQuotasRequest.ComponentData component in request.Components)
        {
            if (filter.Add(component) is { IsFailure: true } error)
                return error;
        }

        return filter.wanted.Count > 1 && filter.wanted.ContainsKey(QuotaNames.Ip)
            ? Invalid(
                "Invalid entity filter component combination. IP filter component should not be used with user or clientId filter component."
            )
            : ApiError.None;
    }

    /// <summary>Returns the entities that match, with their quotas.</summary>
    public IEnumerable<KeyValuePair<ClientQuotaEntity, ImmutableSortedDictionary<string, double>>> Select(ClientQuotasImage image)
    {
        if (!isStrict || wanted.Count == 0 || wanted.Values.Any(static one => one.Match == Any))
            return image.Entities.Where(pair => Matches(pair.Key));
        var entity = new ClientQuotaEntity([.. wanted.Select(static one => KeyValuePair.Create(one.Key, one.Value.Name))]);
        return image.Entities.TryGetValue(entity, out ImmutableSortedDictionary<string, double>? quotas)
            ? [KeyValuePair.Create(entity, quotas)]
            : [];
    }

    private ApiError Add(DescribeClientQuotasRequest.ComponentData component)
    {
        string type = component.EntityType;
        if (type.Length == 0)
            return Invalid("Invalid empty entity type.");
        if (wanted.ContainsKey(type))
            return Invalid($"Entity type {type} cannot appear more than once in the filter.");
        if (type is not (QuotaNames.User or QuotaNames.ClientId or QuotaNames.Ip))
            return new ApiError(ErrorCode.UnsupportedVersion, $"Unsupported entity type {type}");
        switch (component.MatchType)
        {
            case Exact when component.Match is null:
                return Invalid("Request specified MATCH_TYPE_EXACT, but set match string to null.");
            case OnlyDefault when component.Match is not null:
                return Invalid("Request specified MATCH_TYPE_DEFAULT, but also specified a match string.");
            case Any when component.Match is not null:
                return Invalid("Request specified MATCH_TYPE_SPECIFIED, but also specified a match string.");
            case < Exact or > Any:
                return Invalid($"Unknown match type {component.MatchType}");
        }

        wanted.Add(type, (component.MatchType, component.Match));
        return ApiError.None;
    }

    // An empty filter selects everything, and with strict nothing.
    private bool Matches(ClientQuotaEntity entity)
    {
        if (isStrict && entity.Parts.Length != wanted.Count)
            return false;
        foreach ((string type, (sbyte match, string? name)) in wanted)
        {
            if (!entity.Parts.Any(part => part.Key == type && (match == Any || part.Value == name)))
                return false;
        }

        return true;
    }

    private static ApiError Invalid(string reason) => new(ErrorCode.InvalidRequest, reason);
}
