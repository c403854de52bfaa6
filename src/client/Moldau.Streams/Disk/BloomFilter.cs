namespace Moldau.Streams.Disk;

/// <summary>Tells of 99% of the missing keys that they are missing, with ten bits for each key that is there.</summary>
internal static class BloomFilter
{
    private const int BitsPerKey = 10,
        Probes = 6;

    public static byte[] Build(List<ulong> hashes)
    {
        byte[] filter = new byte[(hashes.Count * BitsPerKey / 8) + 8];
        foreach (ulong hash in hashes)
        {
            for (uint probe = 0; probe < Probes; probe++)
            {
                int bit = BitOf(hash, probe, filter.Length);
                filter[bit >> 3] |= (byte)(1 << (bit & 7));
            }
        }

        return filter;
    }

    public static bool MayContain(ReadOnlySpan<byte> filter, ulong hash)
    {
        for (uint probe = 0; probe < Probes; probe++)
        {
            int bit = BitOf(hash, probe, filter.Length);
            if ((filter[bit >> 3] & (1 << (bit & 7))) == 0)
                return false;
        }

        return true;
    }

    private static int BitOf(ulong hash, uint probe, int bytes) =>
        (int)((((uint)hash + (probe * (uint)(hash >> 32))) * (ulong)bytes * 8) >> 32);
}
