using Moldau.Broker.Controllers;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Control;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// IncrementalAlterConfigs (key 44, v0-1): sets, deletes, appends to or subtracts from single configurations of topics, brokers, loggers,
/// groups and client metrics (KIP-339).
/// </summary>
/// <remarks>
/// Each resource changes entirely or not at all. Errors by resource: INVALID_CONFIG, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION,
/// NOT_CONTROLLER, REQUEST_TIMED_OUT.
/// </remarks>
internal sealed class IncrementalAlterConfigsHandler(ControllerRoutes controller, NodeConfigChanges local)
    : ApiHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(ApiKey.IncrementalAlterConfigs, 0, 1, ListenerKind.Both)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        IncrementalAlterConfigsRequest request = context.Request;
        ResourceChanges[] asked = ConfigMessages.ChangesOf(request);
        ApiError?[] results = await local.ApplyAsync(asked, supportsLoggers: true, request.ValidateOnly, context);
        for (int i = 0; i < asked.Length; i++)
            request.Resources[i].Configs = [.. local.ForController(request.Resources[i].Configs, asked[i], context)];
        var forwarded = new IncrementalAlterConfigsRequest { ValidateOnly = request.ValidateOnly };
        forwarded.Resources = [.. request.Resources.Where((_, i) => results[i] is null)];
        ControllerAnswer<IncrementalAlterConfigsResponse> answer =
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
            // Version 0 has no tagged fields.
            if (local.Warn(asked[i], merged[i], request.ValidateOnly, context) is { } warning && context.Version > 0)
                context.Response.Responses[i].Warning = warning;
        }
    }
}
