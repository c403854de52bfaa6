using Moldau.Processes;

namespace Moldau.Load.Mirrors;

/// <summary>
/// Represents the node of Apache Kafka that is copied. It stands for another machine, so its files are in memory where there is room. Kafka
/// does not flush, and when the kernel writes out what has piled up, every flush of that disk waits.
/// </summary>
internal sealed class Source : TemporaryNode
{
    private const string Memory = "/dev/shm";

    private string? inMemory;

    /// <summary>Gets where the files are, for the report.</summary>
    public string Place => inMemory is null ? "on the same disk" : "in memory";

    /// <summary>Starts the node, which will get at most a number of bytes.</summary>
    public Task StartAsync(KafkaPeer peer, long bytes)
    {
        if (Directory.Exists(Memory) && new DriveInfo(Memory).AvailableFreeSpace > bytes)
            inMemory = Directory.CreateDirectory(Path.Join(Memory, $"moldau-source-{Environment.ProcessId}")).FullName;
        Dictionary<string, string> settings = new() { ["offsets.topic.num.partitions"] = "1" };
        return LaunchAsync(new NodeSetup(inMemory ?? NodeFolder, FreePorts.NextPair()) { Settings = settings }, peer);
    }

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (inMemory is not null)
            Directory.Delete(inMemory, recursive: true);
    }
}
