using Moldau.Operations.Formats;

namespace Moldau.Operations.Balancing;

/// <summary>Defines what is uneven between brokers.</summary>
internal enum ImbalanceKind
{
    /// <summary>A broker has less than half of its share of the replicas, as a new one does.</summary>
    Idle,

    Bytes,
    Traffic,
    Leaders,
}

/// <summary>Represents a difference between brokers that is large enough to act on, and that a plan reduces.</summary>
/// <param name="Kind">What is uneven.</param>
/// <param name="Broker">The broker that is idle, or has the most.</param>
/// <param name="Text">The difference, as a sentence without its full stop.</param>
internal sealed record Imbalance(ImbalanceKind Kind, BrokerForecast Broker, string Text)
{
    // The plan must take this part of the load off the busiest broker. Plans themselves also even out smaller differences.
    private const int ReliefDivisor = 5;

    private const int LeadersMin = 3;

    /// <summary>Returns the most important imbalance that a plan removes; null if it removes none.</summary>
    public static Imbalance? Of(BalancePlan plan)
    {
        if (plan.Brokers.FirstOrDefault(static each => each.Before.Replicas * 2 < each.After.Replicas) is { } idle)
            return new(
                ImbalanceKind.Idle,
                idle,
                $"Broker {idle.Id} is idle: it has {Numbers.Of(idle.Before.Replicas, "replica")}, and its share is {idle.After.Replicas}"
            );
        return Find(plan, ImbalanceKind.Bytes, static load => load.Bytes, Tolerance.SmallBytes, static n => $"stores {ByteSize.Text(n)}")
            ?? Find(
                plan,
                ImbalanceKind.Traffic,
                static load => load.Traffic,
                Tolerance.SmallTraffic,
                static n => $"receives and sends {ByteSize.Text(n)}/s"
            )
            ?? Find(
                plan,
                ImbalanceKind.Leaders,
                static load => load.Leaders,
                LeadersMin,
                static n => $"is to lead {Numbers.Of(n, "partition")}"
            );
    }

    /// <summary>Returns the move of a plan that helps most, of a user's topic if there is one.</summary>
    public PlannedMove? BestMove(BalancePlan plan) =>
        plan
            .Moves.Where(move =>
                Kind switch
                {
                    ImbalanceKind.Idle => move.Added.Contains(Broker.Id),
                    ImbalanceKind.Bytes => move.From.Contains(Broker.Id) && !move.To.Contains(Broker.Id),
                    _ => move.From.Contains(Broker.Id)
                        && (!move.To.Contains(Broker.Id) || (move.From[0] == Broker.Id && move.To[0] != Broker.Id)),
                }
            )
            .OrderBy(static move => TopicOrder.IsInternal(move.Partition.Topic))
            .ThenByDescending(move => Kind == ImbalanceKind.Bytes ? (move.Bytes, 0) : (move.Traffic, move.Bytes))
            .FirstOrDefault();

    private static Imbalance? Find(BalancePlan plan, ImbalanceKind kind, Func<BrokerLoad, long> of, long smallest, Func<long, string> has)
    {
        if (plan.Moves.Count == 0)
            return null;
        BrokerForecast most = plan.Brokers.MaxBy(each => of(each.Before))!,
            least = plan.Brokers.MinBy(each => of(each.Before))!;
        long before = of(most.Before),
            relief = before - plan.Brokers.Max(each => of(each.After));
        return relief * ReliefDivisor < before || before - of(least.Before) < smallest
            ? null
            : new(kind, most, $"Load is uneven: broker {most.Id} {has(before)}, and broker {least.Id} {has(of(least.Before))}");
    }
}
