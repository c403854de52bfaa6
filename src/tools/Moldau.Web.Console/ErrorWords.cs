using System.Text.RegularExpressions;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Web;

/// <summary>Replaces the names of Kafka's error codes in messages by words, and leaves only the reason of a registry's refusal.</summary>
internal static partial class ErrorWords
{
    private static readonly Dictionary<string, ErrorCode> Codes = Enum.GetValues<ErrorCode>()
        .DistinctBy(static code => code.KafkaName())
        .ToDictionary(static code => code.KafkaName(), StringComparer.Ordinal);

    /// <summary>Returns a message in words. A code counts only where the client puts it, so that a topic of that name keeps its name.</summary>
    public static string In(string message) =>
        Code()
            .Replace(RegistryRefusal().Replace(message, "$1"), static found =>
                Codes.TryGetValue(found.Value, out ErrorCode code) ? Of(code) : found.Value
            );

    private static string Of(ErrorCode code) =>
        code switch
        {
            ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId => "no such topic or partition",
            ErrorCode.InvalidTopicException => "invalid name",
            ErrorCode.TopicAlreadyExists => "it exists already",
            ErrorCode.InvalidPartitions => "invalid number of partitions",
            ErrorCode.GroupIdNotFound => "no such group",
            ErrorCode.NonEmptyGroup => "it has members",
            ErrorCode.TransactionalIdNotFound => "no such transactional id",
            ErrorCode.ResourceNotFound => "it does not exist",
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => "the record is too large",
            ErrorCode.PolicyViolation => "a policy refuses it",
            ErrorCode.SecurityDisabled => "the cluster has no authorizer",
            ErrorCode.NetworkException => "the connection has failed",
            ErrorCode.NotLeaderOrFollower => "the broker does not lead it",
            ErrorCode.NotController => "there is no active controller",
            ErrorCode.UnknownServerError => "the broker has failed",
            _ when AccessErrors.IsRefusal(code) => "not allowed",
            _ => code.KafkaName().Replace('_', ' ').ToLowerInvariant(),
        };

    [GeneratedRegex(@"(?<=: |\()[A-Z]+(?:_[A-Z]+)+(?=[ .,;:)]|\z)")]
    private static partial Regex Code();

    [GeneratedRegex(@"\A[A-Z]+ https?://\S+: (.+) \(HTTP (?:404|409|422)\)\z", RegexOptions.Singleline)]
    private static partial Regex RegistryRefusal();
}
