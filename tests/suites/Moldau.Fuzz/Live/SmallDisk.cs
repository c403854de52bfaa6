using System.Globalization;
using Moldau.Processes;

namespace Moldau.Fuzz.Live;

/// <summary>An in-memory file system of a few megabytes, mounted for a test. Requires root.</summary>
internal sealed class SmallDisk : IAsyncDisposable
{
    private SmallDisk(string path) => Path = path;

    public string Path { get; }

    /// <summary>Mounts a file system. Returns null if that is not permitted.</summary>
    public static async Task<SmallDisk?> MountAsync(int mebibytes)
    {
        if (!OperatingSystem.IsLinux() || !File.Exists("/bin/mount"))
            return null;
        string path = Directory.CreateTempSubdirectory("moldau-small-").FullName;
        if (await RunAsync("mount", "-t", "tmpfs", "-o", Size(mebibytes), "tmpfs", path))
            return new SmallDisk(path);
        Directory.Delete(path);
        return null;
    }

    /// <summary>Enlarges the file system.</summary>
    public async Task GrowAsync(int mebibytes)
    {
        if (!await RunAsync("mount", "-o", $"remount,{Size(mebibytes)}", Path))
            throw new InvalidOperationException($"{Path} cannot be made larger");
    }

    public async ValueTask DisposeAsync()
    {
        await RunAsync("umount", Path);
        Directory.Delete(Path);
    }

    private static string Size(int mebibytes) => string.Create(CultureInfo.InvariantCulture, $"size={mebibytes}m");

    private static async Task<bool> RunAsync(string program, params string[] arguments) =>
        (await ChildProcess.RunAsync($"/bin/{program}", arguments)).ExitCode == 0;
}
