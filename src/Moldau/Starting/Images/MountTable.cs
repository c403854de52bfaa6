using System.Text;
using Moldau.ServiceSupport.Providers;

namespace Moldau.Starting.Images;

/// <summary>Represents the file systems that are mounted in a container, besides its root.</summary>
internal sealed class MountTable
{
    /// <summary>The anonymous volume of the drop-in image. No mount of the user is above it, so it hides no data.</summary>
    public const string Declared = "/moldau-volume";

    private readonly (string Point, bool IsVolume)[] mounts;

    private MountTable(string table) =>
        mounts = [
            .. from line in table.Split('\n')
            let fields = line.Split(' ')
            where fields is [_, not "/", _, _, ..]
            select (fields[1].Replace(@"\040", " ", StringComparison.Ordinal), fields[2] != "tmpfs" && fields[3].Split(',')[0] == "rw"),
        ];

    /// <summary>Gets the mount points that are writable and outlive the container, without <see cref="Declared"/>.</summary>
    public IEnumerable<string> Volumes =>
        mounts.Where(static each => each.IsVolume && each.Point != Declared).Select(static each => each.Point);

    /// <summary>Reads the mounts of this process; null if the system does not list them.</summary>
    public static MountTable? Read(IConfigSources sources) =>
        sources.File("/proc/self/mounts") is { } table ? new MountTable(Encoding.UTF8.GetString(table)) : null;

    /// <summary>Returns the mount point of an absolute path; null if the path is in the container's own file system.</summary>
    public string? PointOf(string path) =>
        mounts
            .Select(static each => each.Point)
            .Where(point => $"{path}/".StartsWith($"{point}/", StringComparison.Ordinal))
            .MaxBy(static point => point.Length);

    /// <summary>Returns whether an absolute path is on one of the <see cref="Volumes"/>.</summary>
    public bool IsOnVolume(string path) => PointOf(path) is { } point && Volumes.Contains(point);
}
