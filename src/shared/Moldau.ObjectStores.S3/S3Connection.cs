using System.Diagnostics.CodeAnalysis;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using Amazon.SecurityToken;
using static Moldau.ObjectStores.StoreKeys;

namespace Moldau.ObjectStores.S3;

/// <summary>Turns the settings of a store into a client of the SDK. Its constructor checks them.</summary>
internal sealed class S3Connection
{
    private const int Retries = 3;

    private readonly StoreSettings settings;
    private readonly Func<AWSCredentials?> credentials;
    private readonly string? endpoint;
    private readonly string? region;

    public S3Connection(StoreSettings settings, TimeProvider time)
    {
        this.settings = settings;
        endpoint = settings.Text(S3Endpoint) ?? StoreSettings.Variable("AWS_ENDPOINT_URL_S3") ?? StoreSettings.Variable("AWS_ENDPOINT_URL");
        region = settings.Text(Region) ?? StoreSettings.Variable("AWS_REGION") ?? StoreSettings.Variable("AWS_DEFAULT_REGION");
        if (endpoint is not null && Endpoint(endpoint) is { } problem)
            throw new StoreSettingException(S3Endpoint, $"it is taken from AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL: {problem}");
        credentials = ChooseCredentials(settings, time);
    }

    /// <summary>Gets the service, for messages.</summary>
    public string Service => endpoint ?? $"AWS {region}".TrimEnd();

    /// <summary>Creates the client. Blocking: the SDK may read profiles, and ask the machine for its region.</summary>
    // The SDK loads the client for roles and web identities by its name.
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceClient))]
    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(AmazonSecurityTokenServiceConfig))]
    public AmazonS3Client Create()
    {
        // R2, OVH and Google refuse the checksums that the SDK sends by default. The store sends Content-MD5.
        bool hasChecksums = settings.Flag(ChecksumCheck) == true;
        var config = new AmazonS3Config
        {
            ForcePathStyle = settings.Flag(PathStyle) ?? endpoint is not null,
            RequestChecksumCalculation = hasChecksums
                ? RequestChecksumCalculation.WHEN_SUPPORTED
                : RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = hasChecksums
                ? ResponseChecksumValidation.WHEN_SUPPORTED
                : ResponseChecksumValidation.WHEN_REQUIRED,
            MaxErrorRetry = Retries,
            ConnectTimeout = TimeSpan.FromSeconds(5),
            Timeout = settings.Number(AttemptTimeout) is { } ms ? TimeSpan.FromMilliseconds(ms) : S3ObjectStore.CallTimeOf(settings) / 2,
        };
        if (endpoint is not null)
            (config.ServiceURL, config.AuthenticationRegion) = (endpoint, region ?? "us-east-1");
        else if (region is not null)
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        if (settings.Flag(CertificateCheck) == false)
            config.HttpClientFactory = new TrustingClients();
        return FindCredentials() is { } given ? new PortableS3Client(given, config) : new PortableS3Client(config);
    }

    /// <summary>Explains a failure to find credentials.</summary>
    public StoreRefusal NoCredentials(Exception failure) =>
        new(
            ObjectStoreFailure.Denied,
            $"{settings.Quote(failure.Message)}. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role"
        );

    private AWSCredentials? FindCredentials()
    {
        try
        {
            return credentials();
        }
        catch (Exception failure) when (failure is InvalidOperationException or ArgumentException)
        {
            throw NoCredentials(failure);
        }
    }

    // Null stands for the SDK's search: variables, a web identity, profiles, and the role of the container or machine.
    private static Func<AWSCredentials?> ChooseCredentials(StoreSettings settings, TimeProvider time)
    {
        settings.CheckExcludes(AccessKey, CredentialsFile, CredentialsProvider);
        settings.CheckExcludes(CredentialsFile, CredentialsProvider);
        (string? id, string? secret, string? token) = (settings.Text(AccessKey), settings.Text(SecretKey), settings.Text(SessionToken));
        if (id is not null && secret is not null)
            return () => token is null ? new BasicAWSCredentials(id, secret) : new SessionAWSCredentials(id, secret, token);
        if ((id ?? secret ?? token) is not null)
            throw new StoreSettingException(id is null ? AccessKey : SecretKey, "it is missing: an access key has an id and a secret");
        if (settings.Text(CredentialsFile) is { } path)
            return () => new FileCredentials(path, time);
        return settings.Text(CredentialsProvider)?.Split('.')[^1] switch
        {
            null or "DefaultCredentialsProvider" => static () => null,
            "EnvironmentVariableCredentialsProvider" => static () => new EnvironmentVariablesAWSCredentials(),
            "WebIdentityTokenFileCredentialsProvider" => AssumeRoleWithWebIdentityCredentials.FromEnvironmentVariables,
            "ContainerCredentialsProvider" => static () => new GenericContainerCredentials(),
            "InstanceProfileCredentialsProvider" => static () => new InstanceProfileAWSCredentials(),
            "ProfileCredentialsProvider" => ProfileCredentials,
            "AnonymousCredentialsProvider" => static () => new AnonymousAWSCredentials(),
            _ => throw new StoreSettingException(
                CredentialsProvider,
                "Java classes cannot be loaded. Remove the key, and the SDK searches variables, profiles and the role of the machine"
            ),
        };
    }

    private static AWSCredentials ProfileCredentials()
    {
        string profile = StoreSettings.Variable("AWS_PROFILE") ?? "default";
        return new CredentialProfileStoreChain().TryGetAWSCredentials(profile, out AWSCredentials found)
            ? found
            : throw new InvalidOperationException($"the AWS profile {profile} does not exist, or has no credentials");
    }

    private sealed class TrustingClients : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
            new(
                new SocketsHttpHandler
                {
                    AllowAutoRedirect = false,
                    ConnectTimeout = TimeSpan.FromSeconds(5),
#pragma warning disable CA5359 // The operator has turned the check off.
                    SslOptions = { RemoteCertificateValidationCallback = static (_, _, _, _) => true },
#pragma warning restore CA5359
                }
            )
            {
                Timeout = clientConfig.Timeout!.Value,
            };
    }
}
