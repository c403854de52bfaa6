using Moldau.Protocol;
using Moldau.Runtime;

namespace Moldau.Broker;

/// <summary>Generates random ids, and the bytes for other names and numbers.</summary>
internal static class RandomIds
{
    /// <summary>Returns a version 4 UUID whose text does not start with '-', which command lines would take for an option.</summary>
    public static Uuid Next(IScheduler scheduler)
    {
        Span<byte> bytes = stackalloc byte[Uuid.Size];
        Uuid id;
        do scheduler.FillRandom(bytes);
        while (!Uuid.TryFromRandom(bytes, out id));
        return id;
    }

    /// <summary>Returns random bytes.</summary>
    public static byte[] Bytes(IScheduler scheduler, int count)
    {
        byte[] bytes = new byte[count];
        scheduler.FillRandom(bytes);
        return bytes;
    }
}
