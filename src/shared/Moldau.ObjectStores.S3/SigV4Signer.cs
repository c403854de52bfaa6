using System.Diagnostics.CodeAnalysis;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.Runtime.Signing;
using Amazon.SecurityToken;
using Moldau.Runtime;

namespace Moldau.ObjectStores.S3;

/// <summary>Signs requests with the SDK. It asks for the credentials each time, since those of a role expire within hours.</summary>
/// <param name="findCredentials">Returns the source of the credentials. It may block.</param>
internal sealed class SigV4Signer(SigningOptions options, IScheduler scheduler, Func<AWSCredentials> findCredentials) : IRequestSigner
{
    private static readonly TimeSpan SignTimeMax = TimeSpan.FromSeconds(30);

    public SigV4Signer(SigningOptions options, IScheduler scheduler)
        : this(options, scheduler, () => CredentialsOf(options)) { }

    public async Task SignAsync(HttpRequestMessage request, byte[] body, CancellationToken cancellation)
    {
        var unsigned = new AWSSigningRequest
        {
            HttpMethod = request.Method,
            RequestUri = request.RequestUri,
            Content = body,
        };
        AWSSigningResult? signature = null;
        try
        {
            await scheduler
                .RunBlockingOn("object stores", () => signature = Sign(unsigned))
                .WaitAsync(SignTimeMax, scheduler.Time, cancellation);
        }
        catch (TimeoutException)
        {
            throw NoCredentials($"their source has not answered within {SignTimeMax.TotalSeconds} s");
        }
        foreach ((string name, string value) in signature!.Headers)
            request.Headers.TryAddWithoutValidation(name, value);
    }

    // The SDK loads the client for roles and web identities by its name. It keeps the result of its search.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    private static AWSCredentials CredentialsOf(SigningOptions options) =>
        options.AccessKeyId is null ? DefaultAWSCredentialsIdentityResolver.GetCredentials()
        : options.SessionToken is null ? new BasicAWSCredentials(options.AccessKeyId, options.SecretAccessKey)
        : new SessionAWSCredentials(options.AccessKeyId, options.SecretAccessKey, options.SessionToken);

    private static ObjectStoreException NoCredentials(string reason) =>
        new(
            ObjectStoreFailure.Denied,
            $"the AWS SDK has no credentials: {reason}. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role"
        );

    private AWSSigningResult Sign(AWSSigningRequest request)
    {
        try
        {
            var parameters = new AWSSigV4Parameters
            {
                Credentials = findCredentials(),
                Region = RegionEndpoint.GetBySystemName(options.Region),
                Service = options.Service,
                SignedAt = scheduler.Time.GetUtcNow().UtcDateTime,
            };
            return AWSSigV4Signer.Sign(request, parameters);
        }
        catch (Exception failure)
            when (failure
                    is AmazonClientException
                        or AmazonServiceException
                        or ProcessAWSCredentialException
                        or HttpRequestException
                        or IOException
                        or InvalidOperationException
                        or ArgumentException
            )
        {
            if (CredentialService.FindOutage(failure) is { } outage)
                throw new ObjectStoreException(ObjectStoreFailure.Unavailable, outage);
            throw NoCredentials(
                string.Concat(failure.Message.TakeWhile(static letter => !char.IsControl(letter)).Take(300)).TrimEnd('.', ' ')
            );
        }
    }
}
