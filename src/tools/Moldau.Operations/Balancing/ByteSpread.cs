namespace Moldau.Operations.Balancing;

/// <summary>Exchanges large replicas for small ones between brokers, which evens out the bytes and keeps the numbers of replicas.</summary>
internal static class ByteSpread
{
    // An exchange copies two replicas. It must shift at least this part of what it copies.
    private const int GainDivisor = 4;

    // Replicas of a suitable size that are tried for an exchange: one may already be on the other broker, or needed in its rack.
    private const int Tries = 8;

    /// <summary>The number of exchanges in one run. The next pass continues from there.</summary>
    private const int ExchangesMax = 2000;

    /// <summary>Returns whether replicas were exchanged.</summary>
    public static bool Run(Placement placement)
    {
        if (placement.Balanced.Count < 2)
            return false;
        long tolerance = Tolerance.Bytes(placement.Balanced);
        int exchanges = 0;
        while (exchanges < ExchangesMax && Step(placement, tolerance))
            exchanges++;
        return exchanges > 0;
    }

    private static bool Step(Placement placement, long tolerance)
    {
        foreach ((PlacedBroker heavy, PlacedBroker light) in placement.UnevenPairs(static broker => broker.Bytes, tolerance))
        {
            if (Find(placement, heavy, light) is not var (large, small))
                continue;
            placement.Move(large, heavy, light);
            placement.Move(small, light, heavy);
            return true;
        }

        return false;
    }

    private static (int Large, int Small)? Find(Placement placement, PlacedBroker heavy, PlacedBroker light)
    {
        long difference = heavy.Bytes - light.Bytes,
            best = 0;
        (int, int)? found = null;
        int[] smalls =
        [
            .. light
                .Partitions.Where(partition => placement.CanMove(partition, light, heavy))
                .OrderBy(placement.BytesOf)
                .ThenBy(static partition => partition),
        ];
        long[] sizes = [.. smalls.Select(placement.BytesOf)];
        foreach (int large in heavy.Partitions)
        {
            if (!placement.CanMove(large, heavy, light))
                continue;
            int at = Array.BinarySearch(sizes, placement.BytesOf(large) - (difference / 2));
            if (at < 0)
                at = ~at;
            for (int i = Math.Max(0, at - (Tries / 2)); i < Math.Min(smalls.Length, at + (Tries / 2)); i++)
            {
                long shift = placement.BytesOf(large) - sizes[i],
                    gain = Math.Min(shift, difference - shift);
                if (gain <= best || gain < (placement.BytesOf(large) + sizes[i]) / GainDivisor)
                    continue;
                if (!placement.CanAffordExchange(large, heavy, smalls[i], light))
                    continue;
                best = gain;
                found = (large, smalls[i]);
            }
        }

        return found;
    }
}
