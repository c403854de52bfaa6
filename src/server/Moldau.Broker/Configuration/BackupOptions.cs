using Moldau.Configuration;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>Represents the settings of the backup.</summary>
/// <param name="AgeMs">How old the newest complete state may be.</param>
/// <param name="SegmentBytes">The size at which a tail becomes a segment.</param>
/// <param name="DeleteDelayMs">For how long objects stay that are no longer needed.</param>
/// <param name="DeletedTopicMs">For how long a deleted topic can be restored.</param>
/// <param name="Secret">What secrets are encrypted with; null if they are left out.</param>
internal sealed record BackupOptions(int AgeMs, int SegmentBytes, long DeleteDelayMs, long DeletedTopicMs, string? Secret)
{
    // The key is derived without a slow hash, so that a password would be too easy to guess.
    private const int SecretLettersMin = 32;

    // A hundred years, so that sums of times do not overflow.
    private const long LongestMs = 36_500 * 86_400_000L;

    /// <summary>Gets how far back restore points reach; 0 if there are none.</summary>
    public long WindowMs { get; init; }

    /// <summary>Gets the time between two verifications.</summary>
    public int VerifyIntervalMs { get; init; }

    /// <summary>Gets how fast records are read back; 0 if they are not.</summary>
    public long VerifyBytesPerSecond { get; init; }

    /// <summary>Gets whether a broker refuses to start without an answer of the store.</summary>
    public bool IsNeededAtStart { get; init; }

    /// <summary>Gets the time between two rounds. One of three may fail.</summary>
    public int IntervalMs => AgeMs / 3;

    /// <summary>Gets the time within which a round must end. The collector spares the bundles of rounds for twice as long.</summary>
    public long RoundMsMax => DeleteDelayMs / 4;

    /// <summary>Reads the settings. Returns null if the backup is off.</summary>
    /// <exception cref="ConfigException">The node has no store that can keep a backup, or the secret is too short.</exception>
    public static BackupOptions? From(ConfigValues values)
    {
        if (!values.Get(BackupConfigKeys.Enable))
            return null;
        if (!values.Get(RemoteStorageKeys.RemoteLogStorageSystemEnable) || StoreOptions.IsReadOnly(values))
            throw Refusal($"it needs an object store: set {MoldauKeys.Store.Name}, or --store");
        // Below a shorter prefix, the sweeps of another cluster would take these segments for their own.
        if (StoreOptions.Find(values)?.Prefix is [.., not '/'] prefix)
        {
            throw Refusal(
                $"'moldau restore' cannot name the key.prefix '{prefix}' of the object store. A backup needs one that ends with '/'"
            );
        }

        string? secret = values.Get(BackupConfigKeys.Secret)?.Trim();
        if (secret is { Length: < SecretLettersMin })
            throw ConfigException.Secret(BackupConfigKeys.Secret.Name, $"it needs at least {SecretLettersMin} random characters");
        int ageMs = values.Get(BackupConfigKeys.AgeMs);
        return new BackupOptions(
            ageMs,
            values.Get(BackupConfigKeys.SegmentBytes),
            Math.Clamp(values.Get(BackupConfigKeys.DeleteDelayMs), 4L * ageMs, LongestMs),
            Math.Min(values.Get(BackupConfigKeys.DeletedTopicMs), LongestMs),
            secret
        )
        {
            WindowMs = Math.Min(values.Get(BackupConfigKeys.WindowMs), LongestMs),
            IsNeededAtStart = values.Get(MoldauKeys.StrictRecoveryEnable),
            VerifyIntervalMs = values.Get(BackupConfigKeys.VerifyIntervalMs),
            VerifyBytesPerSecond = values.Get(BackupConfigKeys.VerifyBytesPerSecond),
        };
    }

    /// <summary>Checks the settings, and warns of those that have no effect because the backup is off.</summary>
    public static void Check(ConfigValues values, ICollection<string> warnings)
    {
        if (From(values) is not null)
            return;
        string condition =
            !values.Has(BackupConfigKeys.Enable) && ClusterWideSettings.HasPeers(values.Given)
                ? "unless this broker inherits the backup of its cluster"
                : $"without {BackupConfigKeys.Enable.Name}=true";
        foreach (string name in values.Given.Keys.Order(StringComparer.Ordinal))
        {
            if (name.StartsWith("moldau.backup.", StringComparison.Ordinal) && name != BackupConfigKeys.Enable.Name)
                warnings.Add($"{name}: has no effect {condition}");
        }
    }

    /// <summary>Returns the name of the type: the secret must not reach a log.</summary>
    public override string ToString() => nameof(BackupOptions);

    private static ConfigException Refusal(string reason) => new(BackupConfigKeys.Enable.Name, "true", reason);
}
