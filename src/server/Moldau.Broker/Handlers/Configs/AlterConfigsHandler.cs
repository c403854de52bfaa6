using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// AlterConfigs (key 33, v0-2): replaces all configurations of topics, brokers, groups and client metrics. Deprecated in favour of
/// IncrementalAlterConfigs.
/// </summary>
/// <remarks>Errors by resource: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION, NOT_CONTROLLER, REQUEST_TIMED_OUT.</remarks>
internal sealed class AlterConfigsHandler(ControllerRoutes controller, NodeConfigChanges local)
    : ApiHandler<AlterConfigsRequest, AlterConfigsResponse>(ApiKey.AlterConfigs, 0, 2, ListenerKind.Both)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        AlterConfigsRequest request = context.Request;
        ResourceChanges[] asked = ConfigMessages.ChangesOf(request);
        ApiError?[] results = await local.ApplyAsync(asked, supportsLoggers: false, request.ValidateOnly, context);
        for (int i = 0; i < asked.Length; i++)
            request.Resources[i].Configs = [.. local.ForController(request.Resources[i].Configs, asked[i], context)];
        var forwarded = new AlterConfigsRequest { ValidateOnly = request.ValidateOnly };
        forwarded.Resources = [.. request.Resources.Where((_, i) => results[i] is null)];
        ControllerAnswer<AlterConfigsResponse> answer =
            forwarded.Resources.Count > 0 ? await controller.SendAsync(context, forwarded) : default;
        ApiError[] merged = ConfigMessages.Merge(
            asked,
            results,
            answer.Error,
            answer.Response?.Responses.Select(static result =>
                (result.ResourceType, result.ResourceName, result.ErrorCode, result.ErrorMessage)
            ) ?? []
        );
        for (int i = 0; i < asked.Length; i++)
        {
            ConfigMessages.Add(context.Response, asked[i].Resource, merged[i]);
            local.Warn(asked[i], merged[i], request.ValidateOnly, context);
        }
    }
}
