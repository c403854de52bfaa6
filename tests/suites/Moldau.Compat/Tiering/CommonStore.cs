using Moldau.Processes;

namespace Moldau.Compat.Tiering;

/// <summary>
/// Represents a folder into which Apache Kafka and Moldau tier. Kafka gets <c>FolderStorageManager.java</c>, or Aiven's plugin if
/// <c>MOLDAU_AIVEN_PLUGIN</c> has its class path.
/// </summary>
internal sealed class CommonStore
{
    private readonly string _root;
    private readonly string _classes;

    private CommonStore(string root, string classes) => (_root, _classes) = (root, classes);

    public static bool HasPlugin => Plugin != null;

    /// <summary>Gets the objects of segments.</summary>
    public string[] Objects =>
        [
            .. Directory
                .EnumerateDirectories(_root, $"{TieredTopic.Name}-*")
                .SelectMany(static topic => Directory.EnumerateFiles(topic, "*", SearchOption.AllDirectories)),
        ];

    private static string? Plugin => Environment.GetEnvironmentVariable("MOLDAU_AIVEN_PLUGIN") is { Length: > 0 } path ? path : null;

    /// <summary>Creates the store, and compiles the storage manager.</summary>
    public static async Task<CommonStore> CreateAsync(TemporaryFolder folder, CancellationToken token)
    {
        string root = Directory.CreateDirectory(folder.File("store")).FullName;
        if (Plugin != null)
            return new CommonStore(root, Plugin);
        string[] compile =
        [
            "-J-XX:TieredStopAtLevel=1",
            "-proc:none",
            "-cp",
            Client.RequirePeer().Distribution.ServerClassPath,
            "-d",
            folder.File("classes"),
            ForeignProgramFinder.Script("FolderStorageManager.java"),
        ];
        (await ChildProcess.RunAsync(Client.Require(ForeignProgramFinder.Javac), compile, token: token)).Succeeded();
        return new CommonStore(root, folder.File("classes"));
    }

    /// <summary>
    /// Returns a node of a program with this store. Kafka formats its folder, so that the features are those of its release.
    /// </summary>
    /// <param name="program">Apache Kafka or Moldau.</param>
    /// <param name="setup">The folder and the ports.</param>
    /// <param name="compresses">Whether segments are compressed, which only the plugin can read.</param>
    /// <param name="token">Ends the formatting.</param>
    public async Task<NodeProcess> PrepareAsync(NodeProgram program, NodeSetup setup, bool compresses, CancellationToken token)
    {
        bool needsOurs = program is KafkaPeer && !HasPlugin;
        var settings = new Dictionary<string, string>
        {
            ["remote.log.storage.system.enable"] = "true",
            ["remote.log.storage.manager.class.name"] = needsOurs
                ? "FolderStorageManager"
                : "io.aiven.kafka.tieredstorage.RemoteStorageManager",
            ["remote.log.storage.manager.class.path"] = _classes,
            ["rsm.config.storage.backend.class"] = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
            ["rsm.config.storage.root"] = _root,
            ["rsm.config.chunk.size"] = "4096",
            ["rsm.config.compression.enabled"] = compresses ? "true" : "false",
            ["remote.log.metadata.manager.listener.name"] = "PLAINTEXT",
            ["rlmm.config.remote.log.metadata.topic.num.partitions"] = $"{TieredTopic.MetadataPartitions}",
            ["rlmm.config.remote.log.metadata.topic.replication.factor"] = $"{setup.Seat?.Ports.Count ?? 1}",
            ["rlmm.config.remote.log.metadata.topic.min.isr"] = "1",
            ["remote.log.manager.task.interval.ms"] = "500",
            ["log.retention.check.interval.ms"] = "500",
            ["log.initial.task.delay.ms"] = "0",
            ["offsets.topic.num.partitions"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
            ["auto.leader.rebalance.enable"] = "false",
            // Kafka takes 128 MiB for it otherwise, half the memory that it is given here.
            ["log.cleaner.dedupe.buffer.size"] = "16777216",
        };
        setup = setup with { ByPropertiesFile = true, Settings = settings };
        await Client.RequirePeer().PrepareAsync(setup, token);
        return new NodeProcess(program, setup);
    }
}
