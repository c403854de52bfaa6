namespace Moldau.Operations.Balancing;

/// <summary>
/// Evens out the bytes per second that brokers receive and send. A busy partition changes places with a quiet one, so that the numbers of
/// replicas and leaders stay even. Leaderships are exchanged first, because that copies nothing.
/// </summary>
internal sealed class TrafficSpread
{
    // Traffic varies. A step must shift at least this part of the tolerance.
    private const int GainDivisor = 4;

    // The busiest partitions of a broker that are tried in a step.
    private const int Tries = 16;

    /// <summary>The number of steps in one run. The next pass continues from there.</summary>
    private const int StepsMax = 500;

    private readonly Placement placement;
    private readonly long tolerance,
        bytesTolerance;

    private TrafficSpread(Placement placement)
    {
        this.placement = placement;
        tolerance = Tolerance.Traffic(placement.Balanced);
        bytesTolerance = Tolerance.Bytes(placement.Balanced);
    }

    /// <summary>Makes the exchanges.</summary>
    /// <param name="placement">The placement.</param>
    /// <param name="mayCopy">Whether replicas may be exchanged, and not only leaderships.</param>
    public static void Run(Placement placement, bool mayCopy)
    {
        if (placement.Balanced.Count < 2)
            return;
        var spread = new TrafficSpread(placement);
        int steps = 0;
        // Each step lowers the sum of the squares of the brokers' traffic.
        while (steps < StepsMax && (spread.Step(spread.ExchangeLeaders) || (mayCopy && spread.Step(spread.ExchangeReplicas))))
            steps++;
    }

    private bool Step(Func<PlacedBroker, PlacedBroker, bool> exchange) =>
        placement.UnevenPairs(static broker => broker.Traffic, tolerance).Any(pair => exchange(pair.High, pair.Low));

    private bool ExchangeLeaders(PlacedBroker busy, PlacedBroker quiet)
    {
        // A broker with more leaderships needs none in return.
        int?[] returns = [.. busy.Leaders > quiet.Leaders ? [null] : Array.Empty<int?>(), .. Leaderships(quiet, busy).Cast<int?>()];
        IEnumerable<Exchange> options =
            from given in Leaderships(busy, quiet).OrderByDescending(placement.SentBy).Take(Tries)
            from taken in returns
            select new Exchange(given, taken, placement.SentBy(given) - (taken is { } other ? placement.SentBy(other) : 0));
        if (Best(options, busy, quiet, static _ => true) is not { } best)
            return false;
        placement.Lead(best.Given, quiet);
        if (best.Taken is { } back)
            placement.Lead(back, busy);
        return true;
    }

    private bool ExchangeReplicas(PlacedBroker busy, PlacedBroker quiet)
    {
        // A replica takes its leadership along, so a leader is exchanged for a leader.
        ILookup<bool, int> returns = Movable(quiet, busy).ToLookup(partition => placement.IsLedBy(partition, quiet));
        IEnumerable<Exchange> options =
            from given in Movable(busy, quiet).OrderByDescending(partition => placement.TrafficOf(partition, busy)).Take(Tries)
            from taken in returns[placement.IsLedBy(given, busy)]
            select new Exchange(given, taken, placement.TrafficOf(given, busy) - placement.TrafficOf(taken, quiet));
        bool IsAllowed(Exchange each) =>
            KeepsBytesEven(each, busy, quiet) && placement.CanAffordExchange(each.Given, busy, each.Taken!.Value, quiet);
        if (Best(options, busy, quiet, IsAllowed) is not { } best)
            return false;
        placement.Move(best.Given, busy, quiet);
        placement.Move(best.Taken!.Value, quiet, busy);
        return true;
    }

    private Exchange? Best(IEnumerable<Exchange> options, PlacedBroker busy, PlacedBroker quiet, Func<Exchange, bool> isAllowed)
    {
        long difference = busy.Traffic - quiet.Traffic,
            bestGain = tolerance / GainDivisor;
        Exchange? best = null;
        foreach (Exchange option in options)
        {
            long gain = Math.Min(option.Shift, difference - option.Shift);
            if (gain > bestGain && isAllowed(option))
                (best, bestGain) = (option, gain);
        }

        return best;
    }

    // Full disks are worse than busy ones, and ByteSpread would undo the exchange.
    private bool KeepsBytesEven(Exchange exchange, PlacedBroker busy, PlacedBroker quiet)
    {
        long shift = placement.BytesOf(exchange.Given) - placement.BytesOf(exchange.Taken!.Value);
        if (Math.Abs(busy.Bytes - quiet.Bytes - (2 * shift)) <= Math.Abs(busy.Bytes - quiet.Bytes))
            return true;
        long[] after = [.. placement.Balanced.Select(each => each.Bytes + (each == quiet ? shift : 0) - (each == busy ? shift : 0))];
        return after.Max() - after.Min() <= bytesTolerance;
    }

    private IEnumerable<int> Leaderships(PlacedBroker from, PlacedBroker to) =>
        from.Partitions.Where(each => !placement.IsFixed(each) && placement.IsLedBy(each, from) && placement.IsOn(each, to));

    private IEnumerable<int> Movable(PlacedBroker from, PlacedBroker to) =>
        from.Partitions.Where(each => placement.CanMove(each, from, to));

    /// <summary>Represents an exchange between a busy and a quiet broker.</summary>
    /// <param name="Given">The partition that the busy broker gives.</param>
    /// <param name="Taken">The partition that it gets in return; null for none.</param>
    /// <param name="Shift">The bytes per second that it loses.</param>
    private readonly record struct Exchange(int Given, int? Taken, long Shift);
}
