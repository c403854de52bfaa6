namespace Moldau.Operations.Balancing;

/// <summary>Moves replicas off the volumes that the doctor reports as nearly full, to brokers with more space.</summary>
internal static class DiskRelief
{
    public static void Run(Placement placement)
    {
        foreach (PlacedBroker from in placement.Balanced.OrderByDescending(static broker => broker.Disk.UsedPercent).ToArray())
        {
            for (int volume = 0; volume < from.Disk.Count; volume++)
            {
                if (from.Disk.IsLow(volume))
                    Relieve(placement, from, volume);
            }
        }
    }

    private static void Relieve(Placement placement, PlacedBroker from, int volume)
    {
        long Gain(int partition) => from.Disk.Gain(volume, placement.IdOf(partition));
        int[] largestFirst = [.. from.Partitions.Where(partition => Gain(partition) > 0).OrderByDescending(Gain)];
        // Well below the threshold if others can spare the space, so that the next records do not bring the finding back.
        foreach (int partition in largestFirst)
        {
            if (Gain(partition) <= from.Disk.Excess(volume, placement.FillCeiling))
                MoveAway(placement, partition, from, to => placement.CanAfford(partition, to));
        }

        foreach (int partition in largestFirst.Reverse().TakeWhile(_ => from.Disk.IsLow(volume)))
        {
            if (placement.IsOn(partition, from))
                MoveAway(placement, partition, from, to => placement.StaysHealthy(partition, to));
        }
    }

    private static void MoveAway(Placement placement, int partition, PlacedBroker from, Func<PlacedBroker, bool> hasSpace)
    {
        PlacedBroker? to = placement
            .Balanced.Where(to => placement.CanMove(partition, from, to) && hasSpace(to))
            .MinBy(to => (!placement.CanAfford(partition, to), to.Replicas, to.Bytes, to.Id));
        if (to is not null)
            placement.Move(partition, from, to);
    }
}
