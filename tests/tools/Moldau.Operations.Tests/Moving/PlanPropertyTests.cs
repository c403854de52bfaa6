using System.Diagnostics;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Moving;
using Moldau.Protocol;

namespace Moldau.Operations.Tests.Moving;

/// <summary>
/// Runs the planners on generated clusters with racks, unequal disks, brokers that are down, and plans that were cancelled or interrupted.
/// It runs 300 seeds, or for <c>MOLDAU_MINUTES</c> from <c>MOLDAU_FIRST_SEED</c> on.
/// </summary>
public sealed class PlanPropertyTests
{
    private const int QuickSeeds = 300,
        CommandsPerSeed = 4;
    private const long Gigabyte = 1024 * 1024 * 1024;

    private readonly Dictionary<string, int> seen = [];

    [Fact]
    public void No_plan_adds_a_finding_without_naming_it_and_a_second_run_moves_nothing()
    {
        int minutes = Setting("MOLDAU_MINUTES", 0),
            first = Setting("MOLDAU_FIRST_SEED", 1),
            count = 0;
        long begun = Stopwatch.GetTimestamp();
        List<string> failures = [];
        for (; minutes > 0 ? Stopwatch.GetElapsedTime(begun).TotalMinutes < minutes : count < QuickSeeds; count++)
        {
            if (Record.Exception(() => Play(new Random(first + count))) is { } failure)
                failures.Add($"MOLDAU_FIRST_SEED={first + count}: {failure.Message}");
        }

        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{count} seeds: {string.Join(", ", seen.OrderBy(static each => each.Key, StringComparer.Ordinal))}"
        );
        Assert.True(failures.Count == 0, $"{failures.Count} of {count} seeds fail:\n{string.Join('\n', failures.Take(10))}");
        Assert.All(
            (string[])["cancelled", "resumed", "staged", RuleNames.DiskFilling, RuleNames.RackLoss, RuleNames.OneRack, RuleNames.MoveStuck],
            name => Assert.Contains(name, seen)
        );
    }

    private static int Setting(string name, int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out int value) ? value : fallback;

    private void Play(Random random)
    {
        ModelCluster cluster = Generate(random);
        for (int i = 0; i < CommandsPerSeed; i++)
        {
            if (cluster.Moving.Count > 0)
                Note("resumed");
            else if (random.Next(cluster.Brokers.Length * 3) is var index && index < cluster.Brokers.Length)
                cluster.Brokers[index] = cluster.Brokers[index] with { IsDown = !cluster.Brokers[index].IsDown };
            Command command = Choose(random, cluster);
            BalancePlan plan = command.Plan(cluster.View());
            // The commands refuse such a plan as a whole.
            if (plan.Unmovable.Count > 0)
                continue;
            Note(command.Name);
            if (Check(cluster, command, plan))
                Execute(random, cluster, plan);
        }
    }

    // Returns whether the plan can be carried out.
    private bool Check(ModelCluster cluster, Command command, BalancePlan plan)
    {
        IReadOnlyList<Finding> named = cluster.Review().FindingsOf(plan.Moves);
        foreach (Finding finding in named)
            Note(finding.Rule);
        if (command.Name is "rebalance" or "leaders")
            Assert.True(named.Count == 0, $"{command.Name} adds: {string.Join(' ', named.Select(static each => each.Text))}");
        ModelCluster before = cluster.After(),
            after = cluster.After(plan);
        if (plan.Moves.Any(move => move.Added.Any(id => cluster.Brokers[id - 1].IsDown)))
            Assert.Contains(named, static finding => finding.Rule == RuleNames.MoveStuck);
        if (named.Any(static finding => finding.Rule == RuleNames.MoveStuck))
        {
            // A lower factor keeps a replica that is down only if too few others run.
            Assert.True(
                command.Name == "move"
                    || plan.Moves.Any(move =>
                        move.To.Count < move.From.Count && move.From.Except(move.To).All(id => cluster.Brokers[id - 1].IsDown)
                    ),
                $"{command.Name} plans moves that cannot end"
            );
            return false;
        }

        CheckDoctor(command, before.Diagnose(), after.Diagnose(), named);
        CheckLosses(command, before, after, named);
        Assert.All(plan.Moves, move => Assert.Equal(move.To, after.ReplicasOf(move.Partition)));
        // Nobody knows in which log directory a broker will create a replica, so a later plan may find more room there.
        if (plan.ShortOfSpace.Count == 0 || cluster.Brokers.All(static broker => broker.Volumes.Length == 1))
            Assert.True(
                command.Plan(after.View()).Moves.All(static move => move.From.SequenceEqual(move.To)),
                $"a second {command.Name} moves"
            );
        return command.Name != "move" || named.All(static finding => finding.Rule != RuleNames.DiskFull);
    }

    private static void CheckDoctor(
        Command command,
        IReadOnlyList<Finding> before,
        IReadOnlyList<Finding> after,
        IReadOnlyList<Finding> named
    )
    {
        // A finding that takes the place of a worse one is not added.
        bool Covers(Finding known, Finding found, bool isNamed) =>
            (known.Subject == found.Subject || (found.Rule, found.Subject) == (RuleNames.RackLoss, Subject.Cluster))
            && (
                (known.Rule == found.Rule && (known.Severity >= found.Severity || isNamed))
                || (known.Rule, found.Rule) is (RuleNames.DiskFull, RuleNames.DiskFilling)
                || (known.Rule, found.Rule) is (RuleNames.OneRack or RuleNames.MinIsr or RuleNames.OneReplica, RuleNames.RackLoss)
                || (known.Rule, found.Rule) is (RuleNames.OneReplica, RuleNames.MinIsr)
            );
        // Which replica leads is up to an election, and not to the plan.
        foreach (Finding found in after.Where(static each => each.Rule is not (RuleNames.LoadUneven or RuleNames.BrokerDown)))
            Assert.True(
                before.Any(known => Covers(known, found, false)) || named.Any(known => Covers(known, found, true)),
                $"{command.Name} does not name {found.Rule}: {found.Text}"
            );
    }

    // Takes away each broker and each rack, instead of asking the doctor.
    private static void CheckLosses(Command command, ModelCluster before, ModelCluster after, IReadOnlyList<Finding> named)
    {
        int[][] brokers = [.. before.Brokers.Select(static broker => (int[])[broker.Id])],
            racks = before.Brokers.Any(static broker => broker.Rack is null)
                ? []
                :
                [
                    .. before
                        .Brokers.GroupBy(static broker => broker.Rack, static broker => broker.Id)
                        .Select(static rack => rack.ToArray()),
                ];
        foreach ((TopicPartition id, int[][] losses) in before.Partitions.SelectMany(id => new[] { (id, brokers), (id, racks) }))
        {
            bool Survives(ModelCluster cluster) =>
                losses.All(lost => cluster.ReplicasOf(id).Except(lost).Count() >= cluster.MinIsrOf(id.Topic));
            if (Survives(before) && !Survives(after))
                Assert.True(
                    named.Any(finding => finding.Subject == Subject.Topic(id.Topic) && finding.Severity == Severity.Warning),
                    $"{command.Name} does not name that {id} no longer survives a loss"
                );
        }
    }

    // Moves end in any order. A run is complete, cancelled, or interrupted so that its moves go on.
    private void Execute(Random random, ModelCluster cluster, BalancePlan plan)
    {
        var ledger = new MoveLedger(plan, cluster.View().Moving.Values);
        ModelCluster planned = cluster.After(plan);
        if (plan.Stages.Count > 1)
            Note("staged");
        for (int steps = random.Next(2) == 0 ? int.MaxValue : random.Next(plan.Moves.Count + 1); steps > 0 && !ledger.IsComplete; steps--)
        {
            if (ledger.DueStage is not null)
                ledger.OpenStage();
            PlannedMove[] next = ledger.Next(ledger.Running.Count);
            Array.ForEach(next, cluster.Start);
            ledger.Started(next.Length, []);
            if (next.Length > 0 && plan.Brokers.Count > 0)
                CheckPeak(cluster, next);
            if (ledger.Running.ElementAtOrDefault(random.Next(ledger.Running.Count)) is not { } ended)
                continue;
            cluster.Finish(ended.Partition);
            ledger.End(ended.Partition, MoveState.Moved);
        }

        foreach (PlannedMove move in ledger.Running.Where(_ => random.Next(3) > 0).ToArray())
        {
            Note("cancelled");
            cluster.Cancel(move.Partition);
            ledger.End(move.Partition, MoveState.Cancelled);
        }

        Assert.All(ledger.States.Where(static each => each.Value == MoveState.Moved), each =>
            Assert.Equal(planned.ReplicasOf(each.Key), cluster.ReplicasOf(each.Key))
        );
    }

    private static void CheckPeak(ModelCluster cluster, PlannedMove[] started)
    {
        foreach (ModelBroker broker in started.SelectMany(static move => move.Added).Distinct().Select(id => cluster.Brokers[id - 1]))
            Assert.All(Enumerable.Range(0, broker.Volumes.Length), volume =>
                Assert.True(cluster.FreeAtPeak(broker, volume) > 0, $"a disk of broker {broker.Id} fills up during the moves")
            );
    }

    private static Command Choose(Random random, ModelCluster cluster)
    {
        int broker = random.Next(cluster.Brokers.Length) + 1,
            factor = random.Next(1, Math.Min(cluster.Brokers.Length, 4) + 1);
        string topic = cluster.Partitions.ElementAt(random.Next(cluster.Partitions.Count)).Topic;
        int[] replicas = Pick(random, cluster.Brokers.Length, factor);
        TopicPartition[] partitions = [.. cluster.Partitions.Where(id => id.Topic == topic)];
        return random.Next(8) switch
        {
            < 3 => new("rebalance", static view => BalancePlanner.Rebalance(view.ToPlan(), view.PartitionsToPlan())),
            3 => new("leaders", static view => BalancePlanner.SpreadLeaders(view.ToPlan(), view.PartitionsToPlan())),
            < 6 => new("drain", view => BalancePlanner.Drain(view.ToPlan(broker), view.PartitionsToPlan())),
            6 => new("factor", view => BalancePlanner.ChangeFactor(view.ToPlan(), view.PartitionsToPlan(), topic, factor)),
            _ => new("move", view => new BalancePlan(new MoveRequest(view, partitions, replicas, keepsFactor: false).Moves, [], [])),
        };
    }

    // Volumes are sized from what they hold, so that they are from 5 to 97 % full; an empty one gets any size.
    private static ModelCluster Generate(Random random)
    {
        int count = random.Next(2, 9),
            used = random.Next(Math.Max(1, count - 2), count + 1),
            racks = random.Next(5);
        bool isBusy = random.Next(3) == 0,
            isJbod = random.Next(4) == 0;
        var cluster = new ModelCluster([
            .. Enumerable
                .Range(1, count)
                .Select(id => new ModelBroker(
                    id,
                    racks == 0 || random.Next(40) == 0 ? null : $"r{random.Next(racks)}",
                    new long[isJbod ? random.Next(1, 4) : 1]
                )),
        ]);
        for (int topic = random.Next(1, 6); topic > 0; topic--)
        {
            (int factor, int minIsr, long largest) = (random.Next(1, Math.Min(used, 4) + 1), random.Next(1, 4), Gigabyte << random.Next(6));
            for (int partition = random.Next(1, 13); partition > 0; partition--)
                cluster.With(
                    $"t{topic}",
                    Pick(random, used, factor),
                    random.NextInt64(largest),
                    minIsr,
                    isBusy
                        ? random.Next(-3_000_000, 3_000_000) is > 0 and var rate
                            ? rate
                            : 0
                        : 0
                );
        }

        for (int i = 0; i < count; i++)
        {
            ModelBroker broker = cluster.Brokers[i] with { OtherBytes = random.Next(3) * Gigabyte };
            for (int volume = 0; volume < broker.Volumes.Length; volume++)
                broker.Volumes[volume] =
                    Math.Max(-cluster.FreeAtPeak(broker, volume), Gigabyte << random.Next(7)) * 100 / random.Next(5, 98);
            cluster.Brokers[i] = broker with { IsDown = random.Next(10) == 0 };
        }

        return cluster;
    }

    private static int[] Pick(Random random, int brokers, int count) =>
        [.. Enumerable.Range(1, brokers).OrderBy(_ => random.Next()).Take(count)];

    private void Note(string name) => seen[name] = seen.GetValueOrDefault(name) + 1;

    private sealed record Command(string Name, Func<ClusterView, BalancePlan> Plan);
}
