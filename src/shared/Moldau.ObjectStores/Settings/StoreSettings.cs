using System.Globalization;
using Moldau.ObjectStores.Hdfs;
using Moldau.Runtime;

namespace Moldau.ObjectStores;

/// <summary>Represents a kind of store whose SDK is in a package of its own.</summary>
public interface IStoreProvider
{
    /// <summary>Gets the kind of store.</summary>
    StoreKind Kind { get; }

    /// <summary>Opens a store, without a request.</summary>
    /// <exception cref="StoreSettingException">The settings do not fit together.</exception>
    IObjectStore Open(StoreSettings settings, IScheduler scheduler);

    /// <summary>Returns a signer for another service of the same cloud, without a request; null if the SDK has none.</summary>
    IRequestSigner? CreateSigner(SigningOptions options, IScheduler scheduler) => null;
}

/// <summary>Represents the checked settings of a store, from a URL, from the keys of Aiven's plugin, or from both. Immutable.</summary>
public sealed class StoreSettings
{
    internal const string GoogleAdvice =
        "Google Cloud Storage works through its S3 endpoint, with an HMAC key and not with a service account's file: "
        + "use s3://BUCKET/PREFIX?endpoint=https://storage.googleapis.com&region=auto";

    private const string Backends = "io.aiven.kafka.tieredstorage.storage.";

    private readonly Dictionary<string, string> values;

    private StoreSettings(StoreKind kind, string prefix, Dictionary<string, string> values) =>
        (Kind, Prefix, this.values) = (kind, prefix, values);

    /// <summary>Gets the names of all keys.</summary>
    public static IEnumerable<string> KnownKeys => [StoreKeys.Backend, StoreKeys.Prefix, .. StoreKeys.All.Keys];

    /// <summary>Gets the kind of store.</summary>
    public StoreKind Kind { get; }

    /// <summary>Gets the text that precedes every key: the path of the URL with a slash, and then <c>key.prefix</c> as it is.</summary>
    public string Prefix { get; }

    /// <summary>Gets a URL for these objects, with the endpoint, region or account that was given. It has no credentials.</summary>
    public string Url => StoreUrl.Format(this);

    /// <summary>Gets the given keys under <c>storage.</c> that no store has.</summary>
    public IEnumerable<string> UnknownKeys => values.Keys.Except(KnownKeys).Order(StringComparer.Ordinal);

    /// <summary>Gets the given keys without an effect: those of other stores, and switches for what Moldau always or never does.</summary>
    public IEnumerable<string> IneffectiveKeys =>
        values
            .Keys.Where(key =>
                StoreKeys.All.TryGetValue(key, out var known)
                && (known.Kind != Kind || (key is StoreKeys.Overwrite or StoreKeys.LegacyMd5 && Flag(key) == false))
            )
            .Order(StringComparer.Ordinal);

    /// <summary>Returns whether a key asks for server-side encryption, and so must not be ignored.</summary>
    public static bool IsEncryptionKey(string key) => key is StoreKeys.Encryption or StoreKeys.KmsKey or StoreKeys.EncryptionScope;

    /// <summary>Parses a folder or a URL.</summary>
    /// <exception cref="StoreSettingException">It describes no store.</exception>
    public static StoreSettings Parse(string url) => Parse(url, new Dictionary<string, string>())!;

    /// <summary>Parses a URL with the keys of another store: they give the credentials, and what else the URL leaves open.</summary>
    /// <exception cref="StoreSettingException">A value is invalid or missing.</exception>
    public static StoreSettings ParseOther(string url, IReadOnlyDictionary<string, string> keys)
    {
        Dictionary<string, string> named = StoreUrl.Parse(url.Trim()).Keys;
        return Parse(
            url,
            keys.Where(pair => pair.Key is not (StoreKeys.Prefix or StoreKeys.Backend) && !named.ContainsKey(pair.Key)).ToDictionary()
        )!;
    }

    /// <summary>Parses a URL and keys. Returns null if neither names a store.</summary>
    /// <param name="url">A folder or a URL; null if the keys name the store.</param>
    /// <param name="keys">Keys without <c>rsm.config.</c>. Only <c>key.prefix</c> and those under <c>storage.</c> are read.</param>
    /// <exception cref="StoreSettingException">A value is invalid or missing, or contradicts the URL.</exception>
    public static StoreSettings? Parse(string? url, IReadOnlyDictionary<string, string> keys)
    {
        Dictionary<string, string> values = keys.Where(static pair =>
                pair.Key == StoreKeys.Prefix || pair.Key.StartsWith(StoreKeys.Section, StringComparison.Ordinal)
            )
            .ToDictionary(static pair => pair.Key, static pair => pair.Value.Trim());
        StoreUrl? parsed = url is null ? null : StoreUrl.Parse(url.Trim());
        StoreKind? named = values.TryGetValue(StoreKeys.Backend, out string? backend) ? KindOf(backend) : null;
        if ((parsed?.Kind ?? named) is not { } kind)
            return null;
        if (named is not null && named != kind)
            throw new StoreSettingException(StoreKeys.Backend, "the URL names another kind of object store; remove one of them");
        foreach ((string key, string value) in parsed?.Keys ?? [])
        {
            if (FindProblem(key, value) is { } problem)
                throw new StoreSettingException(null, $"for {key}, {problem}");
            if (!values.TryAdd(key, value) && values[key] != value)
                throw new StoreSettingException(key, "the URL of the object store gives it another value; remove one of them");
        }
        var settings = new StoreSettings(kind, parsed?.KeyPrefix + values.GetValueOrDefault(StoreKeys.Prefix), values);
        settings.Check();
        return settings;
    }

    /// <summary>Opens the store, without a request. Folders and HDFS need no provider.</summary>
    /// <exception cref="StoreSettingException">The settings do not fit together, or the provider is missing.</exception>
    public IObjectStore Open(IScheduler scheduler, IEnumerable<IStoreProvider> providers) =>
        providers.FirstOrDefault(provider => provider.Kind == Kind)?.Open(this, scheduler)
        ?? Kind switch
        {
            StoreKind.Directory => new DirectoryObjectStore(values[StoreKeys.Root], scheduler, Prefix),
            StoreKind.Hdfs => new HdfsObjectStore(this, scheduler),
            _ => throw new StoreSettingException(
                values.ContainsKey(StoreKeys.Backend) ? StoreKeys.Backend : null,
                $"this program lacks the SDK for {Kind}: add the package Moldau.ObjectStores.{Kind}, and a {Kind}StoreProvider to "
                    + "StoreProviders"
            ),
        };

    /// <summary>
    /// Returns whether other settings name the same objects. False does not prove that they differ: a store can have two names.
    /// </summary>
    public bool IsSamePlace(StoreSettings other) => Kind == other.Kind && Prefix == other.Prefix && Place().SequenceEqual(other.Place());

    /// <summary>Returns an environment variable; null if it is empty or not set.</summary>
    internal static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    internal string? Text(string key) => values.GetValueOrDefault(key);

    internal bool? Flag(string key) => Text(key) is { } text ? bool.Parse(text) : null;

    internal int? Number(string key) => Text(key) is { } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>
    /// Returns the first line of what a server or an SDK has said, of bounded length and without the secrets of the keys.
    /// </summary>
    internal string Quote(string message)
    {
        const int LettersMax = 300;
        foreach (string secret in StoreKeys.Secrets.Select(Text).OfType<string>())
            message = message.Replace(secret, "[hidden]", StringComparison.Ordinal);
        return string.Concat(message.TakeWhile(static letter => !char.IsControl(letter)).Take(LettersMax)).TrimEnd('.', ' ');
    }

    /// <summary>Throws if a key is given together with one of others.</summary>
    internal void CheckExcludes(string key, params string[] others)
    {
        if (values.ContainsKey(key) && Array.Find(others, values.ContainsKey) is { } other)
            throw new StoreSettingException(key, $"it cannot be given together with {other}");
    }

    private static StoreKind KindOf(string backend) =>
        backend switch
        {
            Backends + "filesystem.FileSystemStorage" => StoreKind.Directory,
            Backends + "s3.S3Storage" => StoreKind.S3,
            Backends + "azure.AzureBlobStorage" => StoreKind.Azure,
            Backends + "gcs.GcsStorage" => throw new StoreSettingException(StoreKeys.Backend, GoogleAdvice),
            _ => throw new StoreSettingException(
                StoreKeys.Backend,
                $"expected {Backends} and then filesystem.FileSystemStorage, s3.S3Storage or azure.AzureBlobStorage"
            ),
        };

    private static string? FindProblem(string key, string value) =>
        key.StartsWith(StoreKeys.Proxy, StringComparison.Ordinal) ? "it is not supported; set the environment variable HTTPS_PROXY"
        : !StoreKeys.All.TryGetValue(key, out var known) ? null
        : value.Length == 0 ? "it may not be empty"
        : known.Check(value);

    private string?[] Place() =>
        Kind switch
        {
            StoreKind.Directory => [Path.TrimEndingDirectorySeparator(Path.GetFullPath(values[StoreKeys.Root]))],
            StoreKind.S3 => [Text(StoreKeys.Bucket), Text(StoreKeys.S3Endpoint)?.TrimEnd('/')],
            StoreKind.Azure => [Text(StoreKeys.Container), Text(StoreKeys.Account), Text(StoreKeys.AzureEndpoint)?.TrimEnd('/')],
            _ => [Text(StoreKeys.HdfsRoot), Text(StoreKeys.HdfsEndpoints)],
        };

    private void Check()
    {
        foreach ((string key, string value) in values.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
        {
            if (FindProblem(key, value) is { } problem)
                throw new StoreSettingException(key, problem);
        }
        if (values.ContainsKey(StoreKeys.KmsKey) && Text(StoreKeys.Encryption) != StoreKeys.SseKms)
            throw new StoreSettingException(StoreKeys.KmsKey, $"it needs {StoreKeys.Encryption}={StoreKeys.SseKms}");
        if (ObjectKeys.FindProblem(Prefix + "x") is { } wrong)
            throw new StoreSettingException(
                values.ContainsKey(StoreKeys.Prefix) ? StoreKeys.Prefix : null,
                $"no key can begin so: {wrong}"
            );
        string place = Kind switch
        {
            StoreKind.Directory => StoreKeys.Root,
            StoreKind.S3 => StoreKeys.Bucket,
            StoreKind.Azure => StoreKeys.Container,
            _ => StoreKeys.HdfsRoot,
        };
        if (!values.ContainsKey(place))
            throw new StoreSettingException(place, "it is missing, and says where the objects are");
    }
}
