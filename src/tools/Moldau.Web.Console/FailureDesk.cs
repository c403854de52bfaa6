using Microsoft.Extensions.Logging;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Operations;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web;

/// <summary>Represents why a page or a form has failed.</summary>
/// <param name="Status">The status code of the response.</param>
/// <param name="Message">The reason, in words.</param>
/// <param name="Field">The field that is the cause; null if none is known to be.</param>
internal sealed record PageFailure(int Status, string Message, string? Field = null);

/// <summary>Explains the exceptions of pages and forms to their reader.</summary>
/// <param name="logger">Logs the faults of the console.</param>
/// <param name="stopping">Cancelled when the console stops.</param>
internal sealed class FailureDesk(ILogger logger, CancellationToken stopping)
{
    /// <summary>Returns the failure; null if the connection is closed.</summary>
    public PageFailure? Explain(Exception failure) =>
        Find(failure) is { } found ? found with { Message = ErrorWords.In(found.Message) } : null;

    private PageFailure? Find(Exception failure)
    {
        switch (failure)
        {
            case PageException page:
                return new(page.Status, page.Message, page.Field);
            case UsageException:
                return new(400, failure.Message);
            // Browsers would ask for a login of their own after 401.
            case SchemaRegistryException { Status: >= 400 and < 500 } refusal:
                return new(refusal.Status == 401 ? 403 : refusal.Status.Value, refusal.Message);
            // The advice for these names options of the command line, which a visitor cannot change.
            case KafkaConnectionException or SchemaRegistryException { Status: null }:
                return new(StatusOf(((KafkaException)failure).Code), failure.Message);
            case KafkaException kafka:
                return new(StatusOf(kafka.Code), FailureText.Of(kafka));
            case OperationCanceledException when stopping.IsCancellationRequested:
                return new(503, "The console is being stopped.");
            case IOException:
                return null;
            default:
                logger.WebFailed(failure);
                return new(500, "This is a fault of the console. The log has its details.");
        }
    }

    private static int StatusOf(ErrorCode error) =>
        error switch
        {
            ErrorCode.InvalidTopicException
            or ErrorCode.InvalidConfig
            or ErrorCode.InvalidPartitions
            or ErrorCode.InvalidReplicationFactor
            or ErrorCode.InvalidReplicaAssignment
            or ErrorCode.InvalidRequest
            or ErrorCode.InvalidRecord
            or ErrorCode.InvalidGroupId
            or ErrorCode.MessageTooLarge
            or ErrorCode.RecordListTooLarge
            or ErrorCode.PolicyViolation
            or ErrorCode.UnacceptableCredential => 400,
            ErrorCode.UnknownTopicOrPartition
            or ErrorCode.GroupIdNotFound
            or ErrorCode.ResourceNotFound
            or ErrorCode.TransactionalIdNotFound => 404,
            ErrorCode.TopicAlreadyExists or ErrorCode.NonEmptyGroup or ErrorCode.SecurityDisabled => 409,
            _ => AccessErrors.IsRefusal(error) ? 403 : 503,
        };
}
