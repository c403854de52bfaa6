using Moldau.Client.Consuming;

namespace Moldau.Client.Tests.Guarantee;

/// <summary>Defines the ways in which an application reads.</summary>
public enum Reader
{
    Worker,
    BatchWorker,
    ShareWorker,

    /// <summary>A loop over <c>ReadAsync</c> with automatic commits.</summary>
    ReadLoop,

    /// <summary>A loop over <c>ReadAsync</c> that commits each record.</summary>
    CommitLoop,

    /// <summary>A loop over <c>PollAsync</c> with automatic commits.</summary>
    PollLoop,
}

/// <summary>Defines the mistakes that the checks have to find.</summary>
public enum PlantedBug
{
    None,
    CommitsFirst,
    CommitsNoStart,
    HidesLosses,
    KeepsItsQueue,
    IsAlwaysHealthy,

    // These are in the client, see FaultyClient.
    CommitsAhead,
    CommitsNoEpoch,
    ForgetsPartitions,
    SlowClock,
}

/// <summary>Represents a version of an application that reads as the group billing.</summary>
internal sealed record Application(Reader Reader, GroupProtocol Protocol = GroupProtocol.Classic)
{
    public string Topic { get; init; } = "orders";

    public int Instances { get; init; } = 2;

    public int Handlers { get; init; } = 1;

    public bool IsStatic { get; init; }

    public OffsetReset Reset { get; init; } = OffsetReset.Earliest;

    public bool HasRetryTopic { get; init; }

    /// <summary>Gets whether a cancelled handler returns instead of throwing.</summary>
    public bool ReturnsWhenCancelled { get; init; }

    /// <summary>Gets whether the handler enqueues an invoice without awaiting its delivery. Only that makes a record count as handled.</summary>
    public bool Enqueues { get; init; }

    /// <summary>Gets whether the handler does not await the call either, and overwrites its only buffer right after it.</summary>
    public bool IsHasty { get; init; }

    /// <summary>Gets whether each call of a hasty handler waits for seconds, so that a backlog can take more than ten minutes.</summary>
    public bool IsSlow { get; init; }

    /// <summary>Gets whether the instances log in, which needs <see cref="Trial.SecuredOptions"/>.</summary>
    public bool LogsIn { get; init; }

    /// <summary>Gets how many of a hundred attempts fail.</summary>
    public int FailurePercent { get; init; }

    public PlantedBug Bug { get; init; }

    public bool IsWorker => Reader is Reader.Worker or Reader.BatchWorker or Reader.ShareWorker;

    /// <summary>Gets whether the application has dead letters, and can have a retry topic.</summary>
    public bool GivesUp => Reader is Reader.Worker or Reader.BatchWorker;

#pragma warning disable CA5394 // The values have to repeat with the seed.
    public static Application Generate(Random random)
    {
        Reader reader = random.GetItems(Enum.GetValues<Reader>(), 1)[0];
        var chosen = new Application(reader, random.Next(2) == 0 ? GroupProtocol.Classic : GroupProtocol.Consumer);
        return chosen with
        {
            Instances = 1 + random.Next(3),
            Handlers = 1 + random.Next(4),
            IsStatic = reader != Reader.ShareWorker && random.Next(2) == 0,
            Reset = reader != Reader.ShareWorker && random.Next(2) == 0 ? OffsetReset.Latest : OffsetReset.Earliest,
            HasRetryTopic = chosen.GivesUp && random.Next(3) == 0,
            ReturnsWhenCancelled = chosen.IsWorker && random.Next(2) == 0,
            FailurePercent = random.Next(chosen.IsWorker ? 20 : 4),
            Enqueues = (chosen.GivesUp || reader == Reader.CommitLoop) && random.Next(3) > 0,
            IsHasty = random.Next(3) > 0,
            LogsIn = true,
        };
    }
#pragma warning restore CA5394
}
