using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Moldau.Client.Hosting;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Represents the client, the database and the log, which outbox and inbox both work with.</summary>
internal record SharedParts(KafkaSource Kafka, Database Database, ILogger Logger)
{
    private readonly ConcurrentDictionary<string, bool> warned = [];

    public KafkaClient Client => Kafka.Client;

    /// <summary>Gets the time on the application's clock, in milliseconds since 1970.</summary>
    public long NowMs => Kafka.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets the clock of leases, intervals and timeouts, which goes on while a test holds that of the application.</summary>
    public TimeProvider Time => Client.Scheduler.Time;

    /// <summary>Reports a use that can be correct, but that the guarantee does not cover. The text must not depend on records.</summary>
    public void WarnOnce(string problem)
    {
        if (warned.TryAdd(problem, true))
            Logger.NotGuaranteed(Database.Name, problem);
    }

    /// <summary>Runs a step, and fails it if it takes longer than a time.</summary>
    /// <exception cref="TimeoutException">The time is over.</exception>
    public async Task<T> WithinAsync<T>(TimeSpan limit, string what, Func<CancellationToken, Task<T>> step, CancellationToken cancellation)
    {
        using var over = new CancellationTokenSource(limit, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(over.Token, cancellation);
        try
        {
            return await step(either.Token);
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            throw new TimeoutException(FormattableString.Invariant($"{what} took more than {limit.TotalSeconds:0.#} s"));
        }
    }
}
