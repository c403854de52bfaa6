using System.Globalization;

namespace Moldau.ObjectStores;

/// <summary>
/// Declares the keys of a store, as Aiven's plugin spells them after <c>rsm.config.</c>. It has no keys for HDFS or server-side encryption.
/// </summary>
internal static class StoreKeys
{
    public const string Section = "storage.",
        Prefix = "key.prefix",
        Backend = "storage.backend.class",
        Proxy = "storage.proxy.",
        Root = "storage.root",
        Overwrite = "storage.overwrite.enabled",
        Bucket = "storage.s3.bucket.name",
        S3Endpoint = "storage.s3.endpoint.url",
        Region = "storage.s3.region",
        StorageClass = "storage.s3.storage.class",
        PathStyle = "storage.s3.path.style.access.enabled",
        PartSize = "storage.s3.multipart.upload.part.size",
        CallTimeout = "storage.s3.api.call.timeout",
        AttemptTimeout = "storage.s3.api.call.attempt.timeout",
        LegacyMd5 = "storage.s3.legacy.md5.plugin.enabled",
        Encryption = "storage.s3.server.side.encryption",
        KmsKey = "storage.s3.sse.kms.key.id",
        CannedAcl = "storage.s3.acl.canned",
        CredentialsProvider = "storage.aws.credentials.provider.class",
        CredentialsFile = "storage.aws.credentials.file",
        AccessKey = "storage.aws.access.key.id",
        SecretKey = "storage.aws.secret.access.key",
        SessionToken = "storage.aws.session.token",
        CertificateCheck = "storage.aws.certificate.check.enabled",
        ChecksumCheck = "storage.aws.checksum.check.enabled",
        Container = "storage.azure.container.name",
        Account = "storage.azure.account.name",
        AccountKey = "storage.azure.account.key",
        SasToken = "storage.azure.sas.token",
        ConnectionString = "storage.azure.connection.string",
        AzureEndpoint = "storage.azure.endpoint.url",
        BlockSize = "storage.azure.upload.block.size",
        EncryptionScope = "storage.azure.encryption.scope",
        HdfsRoot = "storage.hdfs.root",
        HdfsEndpoints = "storage.hdfs.endpoint.url",
        HdfsUser = "storage.hdfs.user",
        HdfsToken = "storage.hdfs.delegation.token";

    /// <summary>The values of <see cref="Encryption"/> for SSE-S3 and SSE-KMS.</summary>
    public const string SseS3 = "AES256",
        SseKms = "aws:kms";

    private const int Mebibyte = 1024 * 1024;

    /// <summary>Gets the keys of each kind of store, with a check that returns what is wrong with a value, or null.</summary>
    public static IReadOnlyDictionary<string, (StoreKind Kind, Func<string, string?> Check)> All { get; } =
        new Dictionary<string, (StoreKind, Func<string, string?>)>
        {
            [Root] = (StoreKind.Directory, static path => path.Any(char.IsControl) ? "a path has no control characters" : null),
            [Overwrite] = (StoreKind.Directory, Flag),
            [Bucket] = (StoreKind.S3, Name),
            [S3Endpoint] = (StoreKind.S3, Endpoint),
            [Region] = (StoreKind.S3, Name),
            [StorageClass] = (StoreKind.S3, static name => name is "GLACIER" or "DEEP_ARCHIVE" ? "its objects cannot be read" : Name(name)),
            [PathStyle] = (StoreKind.S3, Flag),
            [PartSize] = (StoreKind.S3, Between(5 * Mebibyte, 1024 * Mebibyte)),
            [CallTimeout] = (StoreKind.S3, Between(1, int.MaxValue)),
            [AttemptTimeout] = (StoreKind.S3, Between(1, int.MaxValue)),
            [LegacyMd5] = (StoreKind.S3, Flag),
            [Encryption] = (StoreKind.S3, static name =>
                name is SseS3 or SseKms ? null : $"expected {SseS3} (SSE-S3) or {SseKms} (SSE-KMS)"
            ),
            [KmsKey] = (StoreKind.S3, Any),
            [CannedAcl] = (StoreKind.S3, Name),
            [CredentialsProvider] = (StoreKind.S3, Name),
            [CredentialsFile] = (StoreKind.S3, Any),
            [AccessKey] = (StoreKind.S3, Any),
            [SecretKey] = (StoreKind.S3, Any),
            [SessionToken] = (StoreKind.S3, Any),
            [CertificateCheck] = (StoreKind.S3, Flag),
            [ChecksumCheck] = (StoreKind.S3, Flag),
            [Container] = (StoreKind.Azure, Name),
            [Account] = (StoreKind.Azure, Name),
            [AccountKey] = (StoreKind.Azure, Any),
            [SasToken] = (StoreKind.Azure, Any),
            [ConnectionString] = (StoreKind.Azure, Any),
            [AzureEndpoint] = (StoreKind.Azure, Endpoint),
            [BlockSize] = (StoreKind.Azure, Between(100 * 1024, 1024 * Mebibyte)),
            [EncryptionScope] = (StoreKind.Azure, Name),
            [HdfsRoot] = (StoreKind.Hdfs, static path => path.Trim('/') is { Length: > 0 } inner ? ObjectKeys.FindProblem(inner) : null),
            [HdfsEndpoints] = (StoreKind.Hdfs, static list =>
                list.Split(',').Select(Endpoint).FirstOrDefault(static found => found is not null)
            ),
            [HdfsUser] = (StoreKind.Hdfs, Any),
            [HdfsToken] = (StoreKind.Hdfs, Any),
        };

    /// <summary>Gets the keys whose values no message may contain.</summary>
    public static IReadOnlyList<string> Secrets { get; } = [SecretKey, SessionToken, AccountKey, SasToken, ConnectionString, HdfsToken];

    /// <summary>Returns what is wrong with the address of a service, or null.</summary>
    public static string? Endpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
            ? null
            : "expected http://HOST:PORT or https://HOST, without a password or a query";

    private static string? Any(string text) => text.Any(char.IsControl) ? "it has a line break or another control character" : null;

    private static string? Flag(string text) => bool.TryParse(text, out _) ? null : "expected true or false";

    private static string? Name(string text) =>
        text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_')
            ? null
            : "expected a name of letters, digits, '.', '-' and '_'";

    private static Func<string, string?> Between(int least, int most) =>
        text =>
            int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number >= least && number <= most
                ? null
                : $"expected a number from {least} to {most}";
}
