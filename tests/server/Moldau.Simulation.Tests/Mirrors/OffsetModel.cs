using Moldau.Mirroring;
using Moldau.Simulation.Tests.Clients;

namespace Moldau.Simulation.Tests.Mirrors;

/// <summary>Commits offsets at the source, and checks those that appear at the destination.</summary>
internal sealed class OffsetModel(SimulatedProcess process, MirrorModel model, Site source, Site destination)
{
    /// <summary>The groups: one with a member at the source, one of transactions, and one with a member at the destination.</summary>
    public const string Readers = "readers",
        Jobs = "jobs",
        Busy = "busy";

    private static readonly string[] Groups = [Readers, Jobs, Busy];

    private readonly Dictionary<(string Group, Partition Partition), long> highest = [];
    private readonly SiteMember busy = new(new SiteClient(process, destination), Busy);

    /// <summary>Gets whether a group may have an offset beyond the end of the source, which has lost records since.</summary>
    public bool MayBeBeyondSource => highest.Any(each => each.Value > source.Log(each.Key.Partition)?.LogEndOffset);

    /// <summary>Returns an offset to commit: mostly the end, and sometimes an earlier one.</summary>
    public long Next(string group, Partition partition)
    {
        long end = source.Log(partition)?.HighWatermark ?? 0,
            offset = process.Random.Chance(600) ? end : process.Random.Between(0, end);
        highest[(group, partition)] = Math.Max(offset, highest.GetValueOrDefault((group, partition)));
        return offset;
    }

    /// <summary>Commits at the source for as long as a condition holds, and then leaves.</summary>
    public async Task CommitAsync(Func<bool> goesOn)
    {
        var client = new SiteClient(process, source);
        SiteMember reader = new(client, Readers),
            other = new(client, Busy);
        bool isMember = process.Random.Chance(500);
        while (goesOn())
        {
            if (source.Partitions is { Count: > 0 } all && (!isMember || await reader.BeatAsync()))
            {
                Partition partition = process.Random.Pick(all);
                (SiteMember member, string group) = process.Random.Chance(700) ? (reader, Readers) : (other, Busy);
                await member.CommitAsync(partition, Next(group, partition));
            }

            await client.PauseAsync(1500);
        }

        await reader.LeaveAsync();
    }

    /// <summary>Makes a group active at the destination, before the mirror exists.</summary>
    public Task JoinAsync() => busy.BeatAsync();

    /// <summary>Keeps that group active for as long as a condition holds, and checks that it gets no offsets meanwhile.</summary>
    public async Task StayAsync(Func<bool> goesOn)
    {
        while (goesOn())
        {
            Dictionary<Partition, long> offsets = await busy.OffsetsAsync(destination.Partitions);
            if (!await busy.BeatAsync())
                break;
            if (offsets.Count > 0)
                throw new BrokenPromiseException(
                    $"the group {Busy} is active at the destination, and has got the offset {offsets.First()}"
                );
            await process.Scheduler.Delay(TimeSpan.FromSeconds(2));
        }

        await busy.LeaveAsync();
    }

    /// <summary>Checks for ever that no offset at the destination is beyond the copy, or beyond what the group has committed.</summary>
    public async Task WatchAsync()
    {
        var client = new SiteClient(process, destination);
        while (true)
        {
            string group = process.Random.Pick(Groups);
            foreach ((Partition partition, long offset) in await new SiteMember(client, group).OffsetsAsync(destination.Partitions))
            {
                model.Seen.Add("offsets copied");
                long committed = highest.GetValueOrDefault((group, partition), -1);
                if (offset > model.FurthestOf(partition) || committed < 0 || offset > Math.Max(committed, model.LatestStartOf(partition)))
                    throw new BrokenPromiseException(
                        $"{group} has the offset {offset} for {partition}: it has committed {committed} at most, "
                            + $"and the copy ends at {model.FurthestOf(partition)}"
                    );
            }

            await client.PauseAsync(2000);
        }
    }

    /// <summary>Checks the offsets of a topic that was promoted after the source's clients had stopped.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="deletions">Its entry in <see cref="MirrorModel.Deletions"/> before the promotion.</param>
    public async Task CompareAsync(TopicStatus topic, int deletions)
    {
        Partition[] partitions = [.. topic.Partitions.Select(each => new Partition(topic.Name, each.Partition))];
        SiteClient there = new(process, source),
            here = new(process, destination);
        foreach (string group in Groups)
        {
            Dictionary<Partition, long> before = await new SiteMember(there, group).OffsetsAsync(partitions),
                after = await new SiteMember(here, group).OffsetsAsync(partitions);
            // The offsets of a deleted topic are gone.
            if (model.MayHaveLost || model.Deletions.GetValueOrDefault(topic.Name) != deletions)
                return;
            foreach (Partition partition in partitions)
            {
                long expected = Math.Min(before.GetValueOrDefault(partition, -1), topic.Partitions[partition.Index].CopiedEnd),
                    found = after.GetValueOrDefault(partition, -1);
                // A consumer whose offset is below the start continues at the start.
                long start = Math.Max(topic.Partitions[partition.Index].Start, model.LatestStartOf(partition));
                if (found != expected && !(expected >= 0 && expected < found && found <= start))
                    throw new BrokenPromiseException(
                        $"after the promotion, {group} continues {partition} at offset {found} instead of {expected}"
                    );
                if (found >= 0)
                    model.Seen.Add("offsets compared after a promotion");
            }
        }
    }
}
