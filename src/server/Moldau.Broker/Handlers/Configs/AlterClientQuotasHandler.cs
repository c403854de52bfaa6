using System.Net;
using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Security.Quotas;

namespace Moldau.Broker.Handlers;

/// <summary>
/// AlterClientQuotas (key 49, v0-1): sets and removes the quotas of users, client ids and IP addresses (KIP-546). The controller decides;
/// this node checks that host names can be resolved.
/// </summary>
/// <remarks>Errors by entity: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST, NOT_CONTROLLER, REQUEST_TIMED_OUT.</remarks>
internal sealed class AlterClientQuotasHandler(ControllerRoutes controller, ITransport transport, IScheduler scheduler)
    : ApiHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>(ApiKey.AlterClientQuotas, 0, 1, ListenerKind.Both)
{
    // Before host names are looked up. The controller checks the permission again.
    internal override void Refuse(RequestContext context, ErrorCode error)
    {
        var refused = (Context)context;
        ControllerErrors.Fill(refused.Request, refused.Response, ApiError.Refused(error, Key));
    }

    protected internal override async ValueTask HandleAsync(Context context)
    {
        HashSet<string> unknown = await UnknownHostsAsync(context.Request);
        var forwarded = new AlterClientQuotasRequest { ValidateOnly = context.Request.ValidateOnly };
        forwarded.Entries.AddRange(context.Request.Entries.Where(entry => HostOf(entry) is not { } host || !unknown.Contains(host)));
        ControllerAnswer<AlterClientQuotasResponse> answer = await controller.SendAsync(context, forwarded);
        if (answer.Response is { } response)
            context.Answer(response);
        else
            ControllerErrors.Fill(forwarded, context.Response, ApiError.Refused(answer.Error, Key));
        foreach (AlterClientQuotasRequest.EntryData entry in context.Request.Entries)
        {
            if (HostOf(entry) is { } host && unknown.Contains(host))
                ControllerErrors.Add(
                    context.Response,
                    entry,
                    new ApiError(ErrorCode.InvalidRequest, $"{host} is not a valid IP or resolvable host.")
                );
        }
    }

    private static string? HostOf(AlterClientQuotasRequest.EntryData entry) =>
        entry.Entity.FirstOrDefault(static part => part.EntityType == QuotaNames.Ip)?.EntityName;

    // Asking the name service blocks. The controller refuses empty names itself.
    private async ValueTask<HashSet<string>> UnknownHostsAsync(AlterClientQuotasRequest request)
    {
        string[] names =
        [
            .. request
                .Entries.Select(HostOf)
                .OfType<string>()
                .Where(static host => host.Length > 0 && !IPAddress.TryParse(host, out _))
                .Distinct(),
        ];
        HashSet<string> unknown = [];
        if (names.Length > 0)
            await scheduler.RunBlocking(() => unknown.UnionWith(names.Where(name => transport.AddressesOf(name).Count == 0)));
        return unknown;
    }
}
