using System.Runtime.InteropServices;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Instances;

/// <summary>Keeps the id of an instance with its state. The names of its members and producers are made from it.</summary>
internal static class InstanceIdFile
{
    private const string Name = "instance";

    public static async Task<Guid> ReadOrCreateAsync(StateDisk disk)
    {
        byte[] id = MemoryMarshal.AsBytes<long>([disk.NextId(), disk.NextId()]).ToArray();
        await disk.RunAsync(() =>
        {
            if (TryRead(disk.Folder) is { } kept && kept.Length == id.Length)
                id = kept;
            else
                CheckedFile.Write(disk.Folder, Name, id);
        });
        return new Guid(id);
    }

    private static byte[]? TryRead(IStateFolder folder)
    {
        try
        {
            return CheckedFile.Read(folder, Name);
        }
        catch (StoreDamagedException)
        {
            // Any id will do. The group waits for the session of the former one.
            return null;
        }
    }
}
