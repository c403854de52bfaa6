using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Serialization;

namespace Moldau.Client.Hosting;

/// <summary>
/// Maps the values of a header to types of records and their handlers, see <see cref="KafkaBuilder.AddWorkerByType"/>. A record with another
/// value, or without the header, is unreadable: it becomes a dead letter, or stops the worker.
/// </summary>
/// <typeparam name="TKey">The type of the keys.</typeparam>
public sealed class RecordTypes<TKey>
{
    private static readonly object Skipped = new();

    private readonly IServiceCollection services;
    private readonly string header;
    private readonly Dictionary<string, Route> routes = new(StringComparer.Ordinal);
    private bool skipsOthers;

    internal RecordTypes(IServiceCollection services, string header) => (this.services, this.header) = (services, header);

    private delegate Task Call(IServiceProvider scope, ConsumedRecord<TKey, object> record, CancellationToken cancellation);

    internal Type[] Handlers => [.. routes.Values.Select(static route => route.Handler).Distinct()];

    /// <summary>Reads the records whose header has a value as a type, and passes them to a handler.</summary>
    /// <typeparam name="TValue">The type of the values, for which the client needs a deserializer.</typeparam>
    /// <typeparam name="THandler">The handler. Unless the application has registered it, each record gets a new one.</typeparam>
    /// <param name="name">The value of the header, in its exact spelling.</param>
    /// <exception cref="ArgumentException">The value has a handler already.</exception>
    public RecordTypes<TKey> On<TValue, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        string name
    )
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var route = new Route(
            typeof(THandler),
            static serdes => new Boxing<TValue>(serdes.Get<TValue>()),
            static (scope, record, cancellation) =>
                ((THandler)HandlerServices.Create(typeof(THandler), scope)).HandleAsync(
                    new ConsumedRecord<TKey, TValue>(record.Source, record.Key, record.ValueOrDefault is TValue value ? value : default),
                    cancellation
                )
        );
        if (!routes.TryAdd(name, route))
            throw new ArgumentException($"records with {header}={name} have a handler already", nameof(name));
        services.TryAddScoped<THandler>();
        return this;
    }

    /// <summary>Commits records of other types, and those without the header, without handling them.</summary>
    public RecordTypes<TKey> SkipOthers()
    {
        skipsOthers = true;
        return this;
    }

    /// <summary>Returns a set that reads values of the type <see cref="object"/> by their header.</summary>
    internal SerdeSet AddDeserializer(SerdeSet serdes) =>
        serdes.With(new ByHeader(this, routes.ToDictionary(static each => each.Key, each => each.Value.DeserializerIn(serdes))));

    /// <summary>Calls the handler of a record. A tombstone has not passed the deserializer, which refuses unknown types.</summary>
    internal Task CallAsync(IServiceProvider scope, IReadOnlyList<ConsumedRecord<TKey, object>> records, CancellationToken cancellation) =>
        Find(routes, records[0].Headers.GetText(header))?.Call(scope, records[0], cancellation) ?? Task.CompletedTask;

    // Returns null for a record that is skipped.
    private T? Find<T>(Dictionary<string, T> byName, string? name)
        where T : class =>
        byName.GetValueOrDefault(name ?? "")
        ?? (
            skipsOthers
                ? null
                : throw new FormatException(
                    $"{(name is null ? $"the record has no header '{header}'" : $"there is no handler for {header}={name}")}; expected one of {string.Join(", ", routes.Keys)}. Add a handler with On, or call SkipOthers"
                )
        );

    private sealed record Route(Type Handler, Func<SerdeSet, IDeserializer<object>> DeserializerIn, Call Call);

    private sealed class Boxing<T>(IDeserializer<T> inner) : IDeserializer<object>
    {
        public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
            inner.PrepareAsync(data, context, cancellation);

        public object Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) => inner.Deserialize(data, context)!;
    }

    private sealed class ByHeader(RecordTypes<TKey> types, Dictionary<string, IDeserializer<object>> deserializers) : ISerde<object>
    {
        public ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
            Of(context)?.PrepareAsync(data, context, cancellation) ?? default;

        public object Deserialize(ReadOnlyMemory<byte> data, SerializationContext context) =>
            Of(context) is { } deserializer ? deserializer.Deserialize(data, context) : Skipped;

        public void Serialize(object value, IBufferWriter<byte> target, SerializationContext context) =>
            throw new NotSupportedException("a worker only reads with this serializer");

        private IDeserializer<object>? Of(SerializationContext context) => types.Find(deserializers, context.Headers.GetText(types.header));
    }
}
