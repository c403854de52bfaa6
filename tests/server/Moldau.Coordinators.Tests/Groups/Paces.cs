using Moldau.Coordinators.Groups;

namespace Moldau.Coordinators.Tests.Groups;

/// <summary>Provides configurations with other intervals than the defaults.</summary>
internal static class Paces
{
    /// <summary>An assignment interval that is set. Without one, small groups have no pause between assignments.</summary>
    public static readonly GroupPace SecondBetweenAssignments = new() { MinAssignmentPauseMs = 1_000 };

    /// <summary>Returns the default pace for even numbers, and one with pauses for odd ones.</summary>
    public static GroupPace Draw(int number) => number % 2 == 0 ? new GroupPace() : SecondBetweenAssignments;

    /// <summary>Returns the configuration in which groups of all types have a pace, and new streams groups do not wait for more members.</summary>
    public static GroupConfig Config(GroupPace pace) =>
        new()
        {
            Consumers = new ConsumerGroupConfig { Of = _ => ConsumerGroupIntervals.Default with { Pace = pace } },
            Shares = new ShareGroupConfig { Of = _ => ShareGroupIntervals.Default with { Pace = pace } },
            Streams = new StreamsGroupConfig { Of = _ => new StreamsGroupSettings { InitialRebalanceDelayMs = 0, Pace = pace } },
        };
}
