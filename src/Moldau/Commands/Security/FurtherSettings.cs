using System.Security.Cryptography;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.ObjectStores;
using Moldau.Operations;
using Moldau.Starting;

namespace Moldau.Commands.Security;

/// <summary>Represents what <c>security init</c> adds to the configuration of each node: an object store with a backup, and single keys.</summary>
internal sealed class FurtherSettings
{
    private const string SecretKey = "moldau.backup.secret";

    // The directories are formatted, and the certificates issued, for these.
    private static readonly string[] Fixed =
    [
        .. "node.id broker.id process.roles log.dirs metadata.log.dir listeners advertised.listeners".Split(' '),
        .. "controller.quorum.bootstrap.servers controller.quorum.voters ssl.keystore.location ssl.truststore.location".Split(' '),
    ];

    private readonly List<KeyValuePair<string, string>> settings = [];

    /// <summary>Checks the options.</summary>
    /// <param name="store"><c>--store</c>; null for none.</param>
    /// <param name="sets"><c>--set</c>.</param>
    /// <exception cref="UsageException">The object store is empty, or a key cannot be changed.</exception>
    /// <exception cref="StoreSettingException">The URL is invalid.</exception>
    public FurtherSettings(string? store, IEnumerable<string> sets)
    {
        KeyValuePair<string, string>[] given = [.. sets.Select(NodeConfiguration.ParseSet)];
        if (given.Select(static each => each.Key).Intersect(Fixed).FirstOrDefault() is { } key)
            throw new UsageException($"--set {key}: it follows from DIR, the addresses and the ports");
        if (Array.Exists(given, static each => each.Key == "super.users"))
            throw new UsageException("--set super.users: the nodes need their entries in it. Add further users to the files afterwards");
        if (store is not null)
        {
            if (store.Trim().Length == 0)
                throw new UsageException("--store: the folder or URL of the object store is empty");
            StoreFolder = store.Contains("://", StringComparison.Ordinal) ? null : ClusterFolder.Join(Path.GetFullPath(store.Trim()));
            StoreSettings.Parse(StoreFolder ?? store);
            settings.AddRange([new("moldau.store", StoreFolder ?? store), new("moldau.backup.enable", "true")]);
            if (!Array.Exists(given, static each => each.Key == SecretKey))
                settings.Add(new(SecretKey, BackupSecret = RandomNumberGenerator.GetHexString(64, lowercase: true)));
        }

        settings.AddRange(given);
    }

    /// <summary>Gets the folder of the object store; null if it is none.</summary>
    public string? StoreFolder { get; }

    /// <summary>Gets the secret that was generated for the backup; null if none was.</summary>
    public string? BackupSecret { get; }

    /// <summary>Gets whether there are settings, which may be secrets.</summary>
    public bool HasAny => settings.Count > 0;

    /// <summary>Returns a node's configuration with its servers and these settings.</summary>
    /// <exception cref="Moldau.Configuration.ConfigException">A node would not start with it.</exception>
    public string AddTo(string text, NodePorts node)
    {
        string lines = PropertiesLines.Of([.. node.ServerSettings, .. settings]);
        if (lines.Length == 0)
            return text;
        text += $"\n{lines}";
        // What providers refer to may exist on the nodes only.
        if (!text.Contains("config.providers", StringComparison.Ordinal))
            NodeConfiguration.Load(text, [], null, ProgramServices.All);
        return text;
    }
}
