using System.Buffers;
using System.Numerics;

namespace Moldau.Protocol;

/// <summary>
/// Pools byte arrays of any size. <see cref="ArrayPool{T}.Shared"/> keeps an array of each size for every thread, which exhausts a small
/// heap. Arrays that are large for this process are therefore kept by weak references, which the garbage collector clears. Thread-safe.
/// </summary>
public static class ReclaimablePool
{
    private const int IdleArraysMax = 32,
        RoundedBytesMax = 1 << 30;

    private static readonly long SharedBytesMax = Math.Max(1 << 20, PowerOfTwoBelow(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 256));
    private static readonly Lock Gate = new();
    private static readonly List<WeakReference<byte[]>> Idle = [];

    /// <summary>Returns an array of at least <paramref name="bytes"/>, with undefined content.</summary>
    public static byte[] Rent(int bytes)
    {
        if (bytes <= SharedBytesMax)
            return ArrayPool<byte>.Shared.Rent(bytes);
        int size = bytes > RoundedBytesMax ? bytes : (int)BitOperations.RoundUpToPowerOf2((uint)bytes);
        return TakeIdle(size) ?? GC.AllocateUninitializedArray<byte>(size);
    }

    /// <summary>Returns an array to the pool. Nothing may refer to it afterwards.</summary>
    public static void Return(byte[] array)
    {
        if (array.Length <= SharedBytesMax)
        {
            ArrayPool<byte>.Shared.Return(array);
            return;
        }

        lock (Gate)
        {
            if (Idle.Count == IdleArraysMax)
                Idle.RemoveAt(0);
            Idle.Add(new WeakReference<byte[]>(array));
        }
    }

    private static long PowerOfTwoBelow(long number) => 1L << BitOperations.Log2((ulong)number);

    private static byte[]? TakeIdle(int size)
    {
        lock (Gate)
        {
            for (int i = Idle.Count - 1; i >= 0; i--)
            {
                if (Idle[i].TryGetTarget(out byte[]? array) && array.Length != size)
                    continue;
                Idle.RemoveAt(i);
                if (array is not null)
                    return array;
            }
        }

        return null;
    }
}
