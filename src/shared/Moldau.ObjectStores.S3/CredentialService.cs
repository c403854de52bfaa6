using System.Net;
using Amazon.Runtime;

namespace Moldau.ObjectStores.S3;

/// <summary>Tells an outage of STS, or of another service that issues credentials, from a refusal.</summary>
internal static class CredentialService
{
    /// <summary>Returns the cause of a failure if it is such an outage; otherwise null. The SDK wraps it in several exceptions.</summary>
    public static string? FindOutage(Exception? failure) =>
        failure switch
        {
            null => null,
            AmazonServiceException answer
                when IsTransient(answer.StatusCode) || answer.ErrorCode is "Throttling" or "IDPCommunicationError" => Describe(
                answer.StatusCode
            ),
            HttpRequestException { StatusCode: { } status } when IsTransient(status) => Describe(status),
            AggregateException all => all.InnerExceptions.Select(FindOutage).FirstOrDefault(static found => found is not null),
            _ => FindOutage(failure.InnerException),
        };

    private static bool IsTransient(HttpStatusCode status) => (int)status is 408 or 429 or >= 500;

    private static string Describe(HttpStatusCode status) =>
        $"the service that issues the credentials, such as STS, is unavailable (status {(int)status})";
}
