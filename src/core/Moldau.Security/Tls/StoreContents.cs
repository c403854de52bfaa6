using System.Security.Cryptography.X509Certificates;

namespace Moldau.Security.Tls;

/// <summary>
/// Represents what Kafka's keys for certificates refer to: files that were read, and PEM text in the configuration. Comparing it with an
/// earlier one shows whether certificates were replaced.
/// </summary>
public sealed class StoreContents
{
    private const string KeyStore = "ssl.keystore.location",
        Chain = "ssl.keystore.certificate.chain",
        Key = "ssl.keystore.key";
    private const string TrustStore = "ssl.truststore.location",
        Trusted = "ssl.truststore.certificates";
    private static readonly string[] Texts = [Chain, Key, Trusted, "ssl.keystore.password", "ssl.key.password", "ssl.truststore.password"];

    private readonly Dictionary<string, string> values = [];
    private readonly byte[]? keyFile,
        trustFile;

    private StoreContents(Func<string, string?> get, Func<string, byte[]> readKeys, Func<string, byte[]> readTrusted)
    {
        foreach (string key in (IEnumerable<string>)[KeyStore, TrustStore, .. Texts])
        {
            if (get(key) is { Length: > 0 } value)
                values[key] = value;
        }

        if (Text(Key) is null != Text(Chain) is null)
        {
            throw new TlsStoreException(
                $"{(Text(Key) is null ? Chain : Key)} is set without {(Text(Key) is null ? Key : Chain)}; a certificate and its private key are needed"
            );
        }

        RequireOne(KeyStore, Key);
        RequireOne(TrustStore, Trusted);
        keyFile = ReadFile(KeyStore, readKeys);
        trustFile = ReadFile(TrustStore, readTrusted);
    }

    /// <summary>Reads the files.</summary>
    /// <param name="get">Returns the value of a configuration key; null if it is not set.</param>
    /// <param name="readFile">Reads a file.</param>
    /// <exception cref="TlsStoreException">A file cannot be read, or keys contradict each other.</exception>
    public static StoreContents Read(Func<string, string?> get, Func<string, byte[]> readFile) => new(get, readFile, readFile);

    /// <summary>
    /// Reads the stores again. If they cannot be used together, the new truststore is offered with the present keystore, and then the new
    /// keystore with the present truststore, so that a damaged store does not hold up the other.
    /// </summary>
    /// <param name="get">Returns the value of a configuration key; null if it is not set.</param>
    /// <param name="readFile">Reads a file.</param>
    /// <param name="apply">Takes contents into use, or throws <see cref="TlsStoreException"/>.</param>
    /// <returns>Why a store is not used; null if both are.</returns>
    public string? Reload(Func<string, string?> get, Func<string, byte[]> readFile, Action<StoreContents> apply)
    {
        string? Offer(bool keepsKeys, bool keepsTrusted)
        {
            bool IsKept(string key) => key.StartsWith("ssl.truststore.", StringComparison.Ordinal) ? keepsTrusted : keepsKeys;
            try
            {
                apply(
                    new StoreContents(
                        key => IsKept(key) ? Text(key) : get(key),
                        path => keepsKeys ? keyFile! : readFile(path),
                        path => keepsTrusted ? trustFile! : readFile(path)
                    )
                );
                return null;
            }
            catch (TlsStoreException e)
            {
                return e.Message;
            }
        }

        string? problem = Offer(keepsKeys: false, keepsTrusted: false);
        if (problem is not null && Offer(keepsKeys: true, keepsTrusted: false) is not null)
            _ = Offer(keepsKeys: false, keepsTrusted: true);
        return problem;
    }

    /// <summary>Returns whether the same certificates would result.</summary>
    public bool IsSameAs(StoreContents? other) =>
        other is not null
        && values.Count == other.values.Count
        && values.All(pair => other.values.GetValueOrDefault(pair.Key) == pair.Value)
        && keyFile.AsSpan().SequenceEqual(other.keyFile)
        && trustFile.AsSpan().SequenceEqual(other.trustFile);

    /// <summary>Returns what was read from a file; null if it is neither the keystore nor the truststore.</summary>
    public byte[]? FileAt(string path) =>
        path == Text(KeyStore) ? keyFile
        : path == Text(TrustStore) ? trustFile
        : null;

    /// <summary>Parses the certificates and keys.</summary>
    /// <exception cref="TlsStoreException">A store is damaged, a password is wrong, or a part is missing.</exception>
    public CertificateStores Parse()
    {
        KeyEntry[] keys =
            keyFile is not null
                ? Named(KeyStore, () => CertificateStores.ReadKeys(keyFile, Text("ssl.keystore.password"), Text("ssl.key.password")))
            : Text(Key) is { } inline ? [Named(Key, () => PemStore.Key(Text(Chain)!, inline, Text("ssl.key.password")))]
            : [];
        X509Certificate2Collection? trusted =
            trustFile is not null ? Named(TrustStore, () => CertificateStores.ReadTrusted(trustFile, Text("ssl.truststore.password")))
            : Text(Trusted) is { } certificates ? Named(Trusted, () => PemStore.Certificates(certificates))
            : null;
        return new CertificateStores(KeyEntry.Choose(keys, isServer: false), trusted) { ServerKey = KeyEntry.Choose(keys, isServer: true) };
    }

    private string? Text(string key) => values.GetValueOrDefault(key);

    private void RequireOne(string location, string inline)
    {
        if (Text(location) is not null && Text(inline) is not null)
            throw new TlsStoreException($"{location} and {inline} are both set; remove one of them");
    }

    private byte[]? ReadFile(string key, Func<string, byte[]> readFile)
    {
        if (Text(key) is not { } path)
            return null;
        try
        {
            return readFile(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            string reason =
                e is FileNotFoundException or DirectoryNotFoundException ? "the file does not exist"
                : e is UnauthorizedAccessException ? "this user may not read the file"
                : e.Message;
            throw new TlsStoreException($"{key}={path}: {reason}", e);
        }
    }

    // Inline values are secrets, so that only the name of their key is shown.
    private T Named<T>(string key, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (TlsStoreException e)
        {
            throw new TlsStoreException(
                $"{key}{(key is KeyStore or TrustStore ? $"={Text(key)}" : "")}: {e.Message}{PasswordHint(key, e)}",
                e.InnerException
            );
        }
    }

    private static string PasswordHint(string key, TlsStoreException e) =>
        e.Message.StartsWith("the password is wrong", StringComparison.Ordinal)
            ? $"; check {(key == KeyStore ? "ssl.keystore.password" : "ssl.truststore.password")}"
            : "";
}
