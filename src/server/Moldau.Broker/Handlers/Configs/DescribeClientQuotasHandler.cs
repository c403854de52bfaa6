using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>DescribeClientQuotas (key 48, v0-1): returns the quotas of users, client ids and IP addresses (KIP-546).</summary>
/// <remarks>Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST, UNSUPPORTED_VERSION (an unknown entity type, as in Kafka).</remarks>
internal sealed class DescribeClientQuotasHandler(MetadataCache metadata)
    : ApiHandler<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(ApiKey.DescribeClientQuotas, 0, 1)
{
    protected internal override ValueTask HandleAsync(Context context)
    {
        DescribeClientQuotasResponse response = context.Response;
        ApiError error = ClientQuotaFilter.TryRead(context.Request, out ClientQuotaFilter filter);
        if (error.IsFailure)
        {
            (response.ErrorCode, response.ErrorMessage, response.Entries) = ((short)error.Code, error.Message, null);
            return ValueTask.CompletedTask;
        }

        response.Entries = [];
        foreach ((ClientQuotaEntity entity, var quotas) in filter.Select(metadata.Image.ClientQuotas))
        {
            DescribeClientQuotasResponse.EntryData entry = response.Entries.Add();
            foreach ((string type, string? name) in entity.Parts)
                entry.Entity.Add(new DescribeClientQuotasResponse.EntityData { EntityType = type, EntityName = name });
            foreach ((string key, double value) in quotas)
                entry.Values.Add(new DescribeClientQuotasResponse.ValueData { Key = key, Value = value });
        }

        return ValueTask.CompletedTask;
    }
}
