namespace Moldau.Runtime.Files;

/// <summary>Represents a mounted file system. Folders on the same one have equal values.</summary>
/// <param name="Device">The number that the system has given to it.</param>
/// <param name="Type">The type, such as <c>ext4</c>.</param>
public sealed record Mount(ulong Device, string Type)
{
    /// <summary>Gets whether its files end with the machine's power or with their container, although they are flushed.</summary>
    public bool IsTransient => Type is "tmpfs" or "ramfs" or "overlay" or "overlayfs";
}
