using Moldau.Broker.Configuration;
using Moldau.Client.Security;
using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker.Requests.Authentication.OAuth;

/// <summary>
/// Holds the keys with which an issuer signs tokens, from a file or URL with a JSON Web Key Set. Reads them again when they are old, or
/// when a token names another key, because issuers rotate their keys. Keeps the old ones while the issuer cannot be reached. Thread-safe;
/// blocking.
/// </summary>
/// <param name="source">The file or URL (<c>sasl.oauthbearer.jwks.endpoint.url</c>).</param>
/// <param name="time">The clock.</param>
internal sealed class IssuerKeys(Uri source, TimeProvider time)
{
    /// <summary>How long the request for the keys of an issuer of access tokens may take.</summary>
    private static readonly TimeSpan IssuerKeysTime = TimeSpan.FromSeconds(10);

    // An unknown key id costs a request to the issuer. Clients that are not authenticated choose the ids.
    private static readonly TimeSpan RotationCheck = TimeSpan.FromSeconds(10);

    private readonly object gate = new();
    private KeySet keys = KeySet.Empty;
    private long readAt,
        triedAt;
    private int attempts,
        failures,
        waiting;
    private bool isRead,
        isReading;

    /// <summary>Gets why the last attempt to read the keys has failed, or has found none; otherwise null.</summary>
    public string? Failure { get; private set; }

    /// <summary>
    /// Returns the keys. When they are old, one caller reads them again and the others use the known ones meanwhile, so that an issuer that
    /// hangs delays one login at a time.
    /// </summary>
    /// <param name="keyId">The id of the key that a token names; null if it names none.</param>
    /// <param name="options">The present options, which may change while the keys are kept.</param>
    public KeySet Get(string? keyId, SaslTokenOptions options)
    {
        lock (gate)
        {
            bool isKnown = !keys.IsEmpty && (keyId is null || keys.Find(keyId) is not null);
            if (isReading)
            {
                if (!isKnown)
                    WaitForReader();
                return keys;
            }

            if (!IsDue(isKnown, options))
                return keys;
            isReading = true;
        }

        return Read(options);
    }

    private bool IsDue(bool isKnown, SaslTokenOptions options)
    {
        bool isOld = !isRead || time.GetElapsedTime(readAt) >= options.KeysMaxAge;
        return (isOld || !isKnown) && (attempts == 0 || time.GetElapsedTime(triedAt) >= (isOld ? RetryPause(options) : RotationCheck));
    }

    private TimeSpan RetryPause(SaslTokenOptions options) =>
        Backoff.WithoutJitter(options.KeysRetryPause, options.KeysRetryPauseMax, failures - 1);

    // Strangers can name unknown keys. They must not occupy all threads while the issuer hangs.
    private void WaitForReader()
    {
        if (!keys.IsEmpty && waiting >= Limits.IssuerKeysWaits)
            return;
        waiting++;
        for (int attempt = attempts; attempts == attempt; )
            Monitor.Wait(gate);
        waiting--;
    }

    private KeySet Read(SaslTokenOptions options)
    {
        KeySet? read = null;
        string? failure = null;
        try
        {
            read = KeySet.Parse(Load(options));
            if (read.IsEmpty)
                failure = $"{source} has no RSA, ECDSA or EdDSA key for signatures";
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            failure = $"the keys at {source} cannot be read: {e.Message}";
        }

        lock (gate)
        {
            (isReading, triedAt, Failure) = (false, time.GetTimestamp(), failure);
            attempts++;
            failures = read is null ? failures + 1 : 0;
            if (read is not null)
                (isRead, readAt, keys) = (true, triedAt, read);
            Monitor.PulseAll(gate);
            return keys;
        }
    }

    private string Load(SaslTokenOptions options) =>
        source.IsFile
            ? File.ReadAllText(source.LocalPath)
            : DirectHttp.ReadText(source, options.Login, time.GetUtcNow(), IssuerKeysTime, Limits.IssuerKeysBytes);
}
