using Moldau.Client.Consuming;
using Moldau.Client.Hosting.Workers;

namespace Moldau.Client.Hosting;

/// <summary>
/// Runs around each call of a handler, also each retry, within its scope, trace and time limit. An exception counts as that of the handler.
/// If it returns without one, the records are done, whether it has called <paramref name="next"/> or not.
/// </summary>
/// <param name="context">The records and the services.</param>
/// <param name="next">Creates and calls the handler, after further middleware.</param>
public delegate Task HandlerMiddleware(HandlerContext context, Func<Task> next);

/// <summary>Represents a call of a handler for its <see cref="HandlerMiddleware"/>.</summary>
public sealed class HandlerContext
{
    /// <summary>Initializes a context, for a test of middleware.</summary>
    public HandlerContext(
        string group,
        IReadOnlyList<ConsumedRecord<object, object>> records,
        IServiceProvider services,
        CancellationToken cancellation
    ) => (Group, Records, Services, Cancellation) = (group, records, services, cancellation);

    /// <summary>Gets the group with which the worker was added.</summary>
    public string Group { get; }

    /// <summary>Gets the records with their deserialized keys and values: one, unless the handler takes batches.</summary>
    public IReadOnlyList<ConsumedRecord<object, object>> Records { get; }

    /// <summary>Gets the services of the scope in which the handler is created.</summary>
    public IServiceProvider Services { get; }

    /// <summary>Gets the token that the handler gets.</summary>
    public CancellationToken Cancellation { get; }

    /// <summary>Returns a call that passes through middleware, the first of which is the outermost.</summary>
    internal static RecordCall<TKey, TValue> Wrap<TKey, TValue>(RecordCall<TKey, TValue> call, HandlerMiddleware[] middleware, string group)
    {
        return middleware.Length == 0 ? call : CallAsync;

        Task CallAsync(IServiceProvider services, IReadOnlyList<ConsumedRecord<TKey, TValue>> records, CancellationToken cancellation)
        {
            var context = new HandlerContext(
                group,
                [.. records.Select(static record => new ConsumedRecord<object, object>(record.Source, record.Key, record.ValueOrDefault))],
                services,
                cancellation
            );
            return From(0);

            Task From(int index) =>
                index < middleware.Length ? middleware[index](context, () => From(index + 1)) : call(services, records, cancellation);
        }
    }
}
