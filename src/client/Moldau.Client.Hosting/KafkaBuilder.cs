using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Moldau.Client.Consuming;
using Moldau.Client.Hosting.Workers;
using Moldau.Client.Producing;
using Moldau.Client.Serialization;

namespace Moldau.Client.Hosting;

/// <summary>
/// Adds producers and workers of a client to an application, see <see cref="KafkaHostingExtensions.AddKafka"/>.
/// </summary>
public sealed class KafkaBuilder
{
    private readonly KafkaRegistration registration;

    internal KafkaBuilder(IServiceCollection services, KafkaRegistration registration)
    {
        Services = services;
        this.registration = registration;
    }

    /// <summary>Gets the name of the client.</summary>
    public string Name => registration.Name;

    /// <summary>Gets the services of the application.</summary>
    public IServiceCollection Services { get; }

    /// <summary>Changes the options of the client after the configuration was applied.</summary>
    public KafkaBuilder ConfigureClient(Func<ClientOptions, ClientOptions> change) => ConfigureClient((_, options) => change(options));

    /// <summary>
    /// Changes the options of the client with services of the application, for example to log in with a token or a certificate that one of them
    /// has.
    /// </summary>
    public KafkaBuilder ConfigureClient(Func<IServiceProvider, ClientOptions, ClientOptions> change)
    {
        Func<IServiceProvider, ClientOptions, ClientOptions> before = registration.ChangeClient;
        registration.ChangeClient = (services, options) => change(services, before(services, options));
        return this;
    }

    /// <summary>Creates the client with a function, for example on the network and the clock of a simulation.</summary>
    public KafkaBuilder UseClient(Func<ClientOptions, KafkaClient> create)
    {
        registration.CreateClient = create;
        return this;
    }

    /// <summary>Changes the options of the producer after the configuration was applied.</summary>
    public KafkaBuilder ConfigureProducer(Func<ProducerOptions, ProducerOptions> change)
    {
        Func<ProducerOptions, ProducerOptions> before = registration.ChangeProducer;
        registration.ChangeProducer = options => change(before(options));
        return this;
    }

    /// <summary>
    /// Adds a health check for a readiness probe, named like the client with <c>-ready</c> appended, and with the tag <c>ready</c>. It is
    /// unhealthy whenever the client's own check is degraded, and until the workers have joined their groups. Leave it out of the endpoint
    /// of a liveness probe, by its tag.
    /// </summary>
    public KafkaBuilder AddReadinessCheck()
    {
        Services
            .AddHealthChecks()
            .Add(
                new HealthCheckRegistration(
                    $"{Name}-ready",
                    services => new KafkaHealthCheck(services.GetRequiredKeyedService<KafkaSource>(Name), isReadiness: true),
                    failureStatus: null,
                    tags: ["ready"]
                )
            );
        return this;
    }

    /// <summary>Writes and reads the types of a source-generated context as JSON. Works with Native AOT.</summary>
    public KafkaBuilder UseJson(JsonSerializerContext context)
    {
        registration.Serdes = registration.Serdes.WithJson(context);
        return this;
    }

    /// <summary>Writes and reads types as JSON with options, as <see cref="SerdeSet.WithJson(JsonSerializerOptions)"/> does.</summary>
    public KafkaBuilder UseJson(JsonSerializerOptions options)
    {
        registration.Serdes = registration.Serdes.WithJson(options);
        return this;
    }

    /// <summary>Writes and reads a type with a serializer.</summary>
    public KafkaBuilder UseSerde<T>(ISerde<T> serde)
    {
        registration.Serdes = registration.Serdes.With(serde);
        return this;
    }

    /// <summary>Writes and reads a type with a serializer in one topic.</summary>
    public KafkaBuilder UseSerde<T>(string topic, ISerde<T> serde)
    {
        registration.Serdes = registration.Serdes.With(topic, serde);
        return this;
    }

    /// <summary>
    /// Adds serializers that need a service with settings from the configuration, such as a schema registry. They replace those of
    /// <see cref="UseSerde{T}(ISerde{T})"/> for the same types. The service is a singleton, also under the name of the client.
    /// </summary>
    /// <typeparam name="TService">The service, which the host disposes.</typeparam>
    /// <param name="create">Creates the service from the properties of the client.</param>
    /// <param name="add">Returns a set with the serializers.</param>
    /// <example><code>
    /// builder.AddKafka("kafka").UseSerdes(SchemaRegistryClient.Create, (registry, serdes) => serdes.With(registry.Json(ShopJson.Default.Order)));
    /// </code></example>
    public KafkaBuilder UseSerdes<TService>(Func<KafkaProperties, TService> create, Func<TService, SerdeSet, SerdeSet> add)
        where TService : class
    {
        // A key for this call, because another one may create the same type with other options.
        object key = new();
        Services.AddKeyedSingleton(key, (services, _) => create(services.GetRequiredKeyedService<KafkaProperties>(Name)));
        Services.TryAddKeyedSingleton(Name, (services, _) => services.GetRequiredKeyedService<TService>(key));
        Services.TryAddSingleton(services => services.GetRequiredKeyedService<TService>(key));
        registration.SerdeServices.Add((services, serdes) => add(services.GetRequiredKeyedService<TService>(key), serdes));
        return this;
    }

    /// <summary>Adds middleware around the handlers of all workers of the client, outside that of <see cref="WorkerBuilder.Use"/>.</summary>
    public KafkaBuilder UseMiddleware(HandlerMiddleware middleware)
    {
        ArgumentNullException.ThrowIfNull(middleware);
        registration.Middleware.Add(middleware);
        return this;
    }

    /// <summary>
    /// Adds a <see cref="Producer{TKey, TValue}"/> for a topic to the services, also as <see cref="IProducer{TKey, TValue}"/>. If the application has several with the same types, ask for
    /// the others by their topic: <c>[FromKeyedServices("invoices")]</c>. If several clients have a producer for the topic, that key stays with
    /// the first one; put the name of the client before it: <c>[FromKeyedServices("backup/invoices")]</c>.
    /// </summary>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    public KafkaBuilder AddProducer<TKey, TValue>(string topic)
    {
        ArgumentException.ThrowIfNullOrEmpty(topic);
        foreach (string key in (string[])[topic, $"{Name}/{topic}"])
        {
            Services.TryAddKeyedSingleton(key, (services, _) => Create(services));
            Services.TryAddKeyedSingleton<IProducer<TKey, TValue>>(key, (services, _) => Create(services));
        }

        Services.TryAddSingleton(Create);
        Services.TryAddSingleton<IProducer<TKey, TValue>>(Create);
        return this;

        Producer<TKey, TValue> Create(IServiceProvider services)
        {
            KafkaSource source = services.GetRequiredKeyedService<KafkaSource>(Name);
            return new Producer<TKey, TValue>(source.Producer, topic, source.Serdes);
        }
    }

    /// <summary>
    /// Adds a worker: a hosted service that reads a topic as a member of a group, and calls a handler for each record. A record is committed
    /// when it is done, so that none is lost.
    /// </summary>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    /// <typeparam name="THandler">The handler. Unless the application has registered it, each record gets a new one.</typeparam>
    /// <param name="topic">The topic.</param>
    /// <param name="group">The name of the group, which shares the topic among its workers.</param>
    /// <param name="configure">Configures the worker.</param>
    public KafkaBuilder AddWorker<TKey, TValue, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        string topic,
        string group,
        Action<WorkerBuilder>? configure = null
    )
        where THandler : class, IRecordHandler<TKey, TValue> =>
        AddService<TKey, TValue, THandler>(SettingsOf(new(topic, group), configure), CallAsync<TKey, TValue, THandler>);

    /// <summary>
    /// Adds a worker that reads a topic as a member of a share group (KIP-932), in no order. A record is accepted when its handler has
    /// succeeded, released for another delivery when it has failed in all retries, and rejected if retries cannot help.
    /// </summary>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    /// <typeparam name="THandler">The handler. Unless the application has registered it, each record gets a new one.</typeparam>
    /// <param name="topic">The topic.</param>
    /// <param name="group">The name of the share group, whose settings say where it begins and where its dead letters go.</param>
    /// <param name="configure">Configures the worker.</param>
    public KafkaBuilder AddShareWorker<
        TKey,
        TValue,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler
    >(string topic, string group, Action<WorkerBuilder>? configure = null)
        where THandler : class, IRecordHandler<TKey, TValue> =>
        AddService<TKey, TValue, THandler>(SettingsOf(new(topic, group) { IsShared = true }, configure), CallAsync<TKey, TValue, THandler>);

    /// <summary>
    /// Adds a worker as <see cref="AddWorker"/> does, whose handler gets the records in batches. A batch has the records that are there, and
    /// waits for more only with <see cref="WorkerBuilder.BatchWindow"/>.
    /// </summary>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <typeparam name="TValue">The type of the values.</typeparam>
    /// <typeparam name="THandler">The handler. Unless the application has registered it, each batch gets a new one.</typeparam>
    /// <param name="topic">The topic.</param>
    /// <param name="group">The name of the group, which shares the topic among its workers.</param>
    /// <param name="batchMax">The maximum number of records in a batch.</param>
    /// <param name="configure">Configures the worker.</param>
    public KafkaBuilder AddBatchWorker<
        TKey,
        TValue,
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler
    >(string topic, string group, int batchMax = 100, Action<WorkerBuilder>? configure = null)
        where THandler : class, IBatchHandler<TKey, TValue>
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(batchMax, 1);
        WorkerSettings settings = SettingsOf(new WorkerSettings(topic, group) { BatchMax = batchMax, HandsOutLists = true }, configure);
        return AddService<TKey, TValue, THandler>(settings, static (services, records, cancellation) =>
            ((THandler)HandlerServices.Create(typeof(THandler), services)).HandleAsync(records, cancellation)
        );
    }

    /// <summary>
    /// Adds a worker as <see cref="AddWorker"/> does, for a topic with several types of records. A header of each record chooses its type and
    /// its handler.
    /// </summary>
    /// <typeparam name="TKey">The type of the keys.</typeparam>
    /// <param name="topic">The topic.</param>
    /// <param name="group">The name of the group, which shares the topic among its workers.</param>
    /// <param name="header">The key of the header, whose value is text.</param>
    /// <param name="types">Adds the types and their handlers.</param>
    /// <param name="configure">Configures the worker.</param>
    public KafkaBuilder AddWorkerByType<TKey>(
        string topic,
        string group,
        string header,
        Action<RecordTypes<TKey>> types,
        Action<WorkerBuilder>? configure = null
    ) => AddByType(SettingsOf(new(topic, group), configure), header, types);

    /// <summary>Adds a worker as <see cref="AddShareWorker"/> does, whose handlers are chosen as with <see cref="AddWorkerByType"/>.</summary>
    /// <inheritdoc cref="AddWorkerByType"/>
    public KafkaBuilder AddShareWorkerByType<TKey>(
        string topic,
        string group,
        string header,
        Action<RecordTypes<TKey>> types,
        Action<WorkerBuilder>? configure = null
    ) => AddByType(SettingsOf(new(topic, group) { IsShared = true }, configure), header, types);

    private KafkaBuilder AddByType<TKey>(WorkerSettings settings, string header, Action<RecordTypes<TKey>> types)
    {
        ArgumentException.ThrowIfNullOrEmpty(header);
        var routes = new RecordTypes<TKey>(Services, header);
        types(routes);
        return routes.Handlers is [_, ..] handlers
            ? AddService<TKey, object>(settings with { ChangeSerdes = routes.AddDeserializer }, routes.CallAsync, handlers)
            : throw new ArgumentException($"the worker of group '{settings.Group}' has no handler: add one with On", nameof(types));
    }

    private static Task CallAsync<TKey, TValue, THandler>(
        IServiceProvider services,
        IReadOnlyList<ConsumedRecord<TKey, TValue>> records,
        CancellationToken cancellation
    )
        where THandler : class, IRecordHandler<TKey, TValue> =>
        ((THandler)HandlerServices.Create(typeof(THandler), services)).HandleAsync(records[0], cancellation);

    private static WorkerSettings SettingsOf(WorkerSettings defaults, Action<WorkerBuilder>? configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(defaults.Topic, "topic");
        ArgumentException.ThrowIfNullOrEmpty(defaults.Group, "group");
        var builder = new WorkerBuilder(defaults);
        configure?.Invoke(builder);
        return builder.Settings;
    }

    private KafkaBuilder AddService<TKey, TValue, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        WorkerSettings settings,
        RecordCall<TKey, TValue> call
    )
        where THandler : class
    {
        Services.TryAddScoped<THandler>();
        return AddService(settings, call, [typeof(THandler)]);
    }

    private KafkaBuilder AddService<TKey, TValue>(WorkerSettings settings, RecordCall<TKey, TValue> call, Type[] handlers)
    {
        settings = settings with { Switch = new WorkerSwitch(settings.Group, settings.Topics) };
        Services.AddSingleton(settings.Switch).TryAddSingleton(static services => new KafkaWorkers(services.GetServices<WorkerSwitch>()));
        var worker = new WorkerRegistration(Name, settings);
        if (!settings.IsShared)
            Services.AddSingleton(worker).TryAddSingleton(static services => new WorkerInstanceIds(services));
        Func<IServiceProvider, IHandlerGuard>? guardOf = settings.AddGuard?.Invoke(this, settings);
        // AddHostedService ignores a second worker with the same types.
        Services.AddSingleton<IHostedService>(services =>
        {
            HandlerMiddleware[] middleware = [.. registration.Middleware, .. settings.Middleware];
            HandlerServices handler = HandlerServices.For(handlers, Services, services);
            KafkaSource source = services.GetRequiredKeyedService<KafkaSource>(Name);
            IHandlerGuard? guard = guardOf?.Invoke(services);
            RecordCall<TKey, TValue> guarded = guard is null
                ? call
                : (scope, records, token) => guard.CallAsync(call, scope, records, token);
            return new WorkerService<TKey, TValue>(
                settings.IsShared ? settings : services.GetRequiredService<WorkerInstanceIds>().SettingsOf(worker) with { Guard = guard },
                source,
                // Middleware and guards may need scoped services, whatever the handler needs.
                middleware.Length == 0
                && guard is null
                    ? handler
                    : handler with
                    {
                        Singletons = null,
                    },
                HandlerContext.Wrap(guarded, middleware, settings.Group),
                source.Logger
            );
        });
        return this;
    }
}
