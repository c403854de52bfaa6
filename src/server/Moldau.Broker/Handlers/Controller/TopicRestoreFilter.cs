using Moldau.Broker.Recovery.Refills;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>Completes a CreateTopics request that restores a deleted topic, before it goes to the controller.</summary>
/// <param name="returns">Finds the topic; null on a node without a backup.</param>
internal sealed class TopicRestoreFilter(TopicReturn? returns)
{
    /// <summary>Returns whether the request goes on. Otherwise the response has the error.</summary>
    public async Task<bool> PassAsync(RequestContext<CreateTopicsRequest, CreateTopicsResponse> context)
    {
        CreateTopicsRequest request = context.Request;
        if (
            context.IsForwarded
            || !request.Topics.Any(static topic => topic.Configs.Any(static config => config.Name == RestoredTopicId.Key))
        )
            return true;
        CreateTopicsRequest.CreatableTopic first = request.Topics[0];
        string? ValueOf(string key) => first.Configs.FirstOrDefault(config => config.Name == key)?.Value;
        // Before the backup is asked, whose answers tell which topics there were.
        ApiError error = RestoredTopicId.Authorize(context.Access, first.Name, ValueOf(RestoredTopicId.Key) ?? "");
        if (!error.IsFailure)
        {
            error =
                request.Topics.Count > 1 || first.Configs.Count(static config => config.Name != RestoredTopicId.AcceptedPlanKey) > 1
                    ? new ApiError(ErrorCode.InvalidRequest, "A topic is restored alone, and with the settings that it had.")
                : returns is null
                    ? new ApiError(
                        ErrorCode.InvalidConfig,
                        $"This node keeps no backup: deleted topics can be restored only with {BackupConfigKeys.Enable.Name}=true."
                    )
                : await returns.CompleteAsync(
                    first,
                    ValueOf(RestoredTopicId.Key) ?? "",
                    ValueOf(RestoredTopicId.AcceptedPlanKey),
                    request.ValidateOnly,
                    context.Cancellation
                );
        }

        if (!error.IsFailure)
            return true;
        ControllerErrors.Fill(request, context.Response, error);
        return false;
    }
}
