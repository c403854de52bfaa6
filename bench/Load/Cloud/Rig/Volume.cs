using System.Globalization;
using System.Runtime.InteropServices;

namespace Moldau.Load.Cloud.Rig;

/// <summary>Represents a network volume of a host: a real file system on a loop device over a <see cref="VolumeImage"/>.</summary>
/// <remarks>
/// Only child processes touch the file system. If this process were killed while a thread waits for the volume that another thread
/// serves, it could never exit.
/// </remarks>
internal sealed class Volume(Host host, string folder) : IAsyncDisposable
{
    private const uint AddLoop = 0x4C80,
        RemoveLoop = 0x4C81;

    // The settings of a loop device outlast its use, so the machine's own devices are left alone.
    private const int FirstLoop = 200,
        AlreadyExists = 17;

    // A completed write is durable, so the kernel sends no cache flushes.
    private static readonly (string Key, string Value)[] DeviceSettings =
    [
        ("write_cache", "write through"),
        ("max_sectors_kb", $"{VolumeImage.OperationBytesMax / 1024}"),
        ("scheduler", "none"),
        ("read_ahead_kb", "128"),
    ];

    private VolumeImage? image;
    private int? loop;
    private bool isMounted;

    // In microseconds; 0 if the kernel does not throttle writes.
    private long usualReadTarget;

    public VolumeQueue Queue { get; } = new();

    /// <summary>Gets the folder for a node's data, as the host sees it.</summary>
    public string LogDirectory => Path.Combine(MountPoint, "data");

    /// <summary>Gets the root of the file system, as the host sees it.</summary>
    public string MountPoint { get; } = Path.Combine(folder, "volume");

    private string ReadTargetFile => SettingFile("wbt_lat_usec");

    /// <summary>Creates an empty file system, <c>ext4</c> or <c>xfs</c>, and mounts it.</summary>
    public async Task MountAsync(string fileSystem, long bytes)
    {
        string file = MountPoint + ".image";
        Directory.CreateDirectory(MountPoint);
        await File.WriteAllTextAsync(file, "");
        image = new VolumeImage(await host.CallAsync(() => VolumeImage.MountAt(file)), bytes, Queue);
        loop = AddDevice();
        string device = $"/dev/loop{loop}";
        await host.RunAsync("losetup", "--direct-io=on", "--sector-size", "4096", device, file);
        try
        {
            await host.RunAsync("umount", "--lazy", file);
            foreach ((string key, string value) in DeviceSettings)
                await File.WriteAllTextAsync(SettingFile(key), value);
            usualReadTarget = await ReadTargetAsync();
            // Otherwise ext4 would zero its inode tables during the measurement.
            string[] options = fileSystem == "xfs" ? ["-K"] : ["-E", "nodiscard,assume_storage_prezeroed=1"];
            await host.RunAsync([$"mkfs.{fileSystem}", "-q", .. options, device]);
            await host.RunAsync("mount", "-t", fileSystem, "-o", "noatime", device, MountPoint);
            isMounted = true;
        }
        finally
        {
            // The kernel puts this off while the device is mounted.
            await host.RunAsync("losetup", "--detach", device);
        }
    }

    /// <summary>
    /// Scales the time that Linux allows a read before it throttles writes. Otherwise no read could meet it in slow motion, and a few of
    /// them would leave the volume a single write in flight.
    /// </summary>
    public async Task ScaleReadTargetAsync(double times)
    {
        // The change waits for the operations in flight, so it needs a child process too.
        if (usualReadTarget > 0)
            await host.RunAsync("sh", "-c", $"echo {(long)(usualReadTarget * times)} >{ReadTargetFile}");
    }

    /// <summary>Writes out the page cache without limits, so that the counts include what a broker has left there.</summary>
    public async Task DrainAsync()
    {
        (VolumeLimits limits, Queue.Limits) = (Queue.Limits, VolumeLimits.None);
        await host.RunAsync("sync", "--file-system", MountPoint);
        Queue.Limits = limits;
    }

    /// <summary>Drops those segments of a topic from the page cache that were last written between two times.</summary>
    public Task EvictAsync(string topic, DateTimeOffset from, DateTimeOffset to)
    {
        string[] age = ["-newermt", $"@{from.ToUnixTimeSeconds()}", "!", "-newermt", $"@{to.ToUnixTimeSeconds() + 1}"];
        string[] evict = ["-exec", "dd", "if={}", "iflag=nocache", "count=0", "status=none", ";"];
        // Other folders are not entered, because they may be deleted meanwhile.
        const string Script = """folders=$1; shift; exec find "$folders"* -ignore_readdir_race -name '*.log' "$@" """;
        return host.RunAsync(["sh", "-c", Script, "evict", $"{LogDirectory}/{topic}-", .. age, .. evict]);
    }

    public async ValueTask DisposeAsync()
    {
        Queue.Limits = VolumeLimits.None;
        if (isMounted)
            await host.RunAsync("umount", MountPoint);
        image?.Dispose();
        if (loop is { } number && ControlLoops(RemoveLoop, number) < 0)
            await Console.Error.WriteLineAsync($"/dev/loop{number} is left behind: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    private string SettingFile(string key) => $"/sys/block/loop{loop}/queue/{key}";

    private async Task<long> ReadTargetAsync()
    {
        try
        {
            return long.Parse(await File.ReadAllTextAsync(ReadTargetFile), CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The kernel is built without throttling, or has it off for this device.
            return 0;
        }
    }

    private static int AddDevice()
    {
        for (int number = FirstLoop; ; number++)
        {
            int result = ControlLoops(AddLoop, number);
            if (result >= 0 || Marshal.GetLastPInvokeError() != AlreadyExists)
                return Linux.Check(result, "add a loop device");
        }
    }

    private static int ControlLoops(uint request, int number)
    {
        int control = Linux.OpenDevice("/dev/loop-control"),
            result = Linux.Control(control, request, number);
        Linux.Close(control);
        return result;
    }
}
