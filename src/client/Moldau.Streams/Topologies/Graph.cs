using System.Buffers;
using Moldau.Client.Serialization;
using Moldau.Streams.Contract;
using Moldau.Streams.Formats;
using Moldau.Streams.Operators;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Topologies;

/// <summary>Collects the steps, stores and topics of an application, and gives internal topics the names that Kafka Streams gives them.</summary>
internal sealed class Graph(string applicationId, SerdeSet serdes)
{
    public const string RequestSuffix = "subscription-registration-topic";
    public const string AnswerSuffix = "subscription-response-topic";
    public const string GroupedRowsSuffix = "-grouped-rows";

    private const string ChangelogSuffix = "changelog";
    private const string RepartitionSuffix = "repartition";
    private const int TopicCharsMax = 249;

    private static readonly SearchValues<char> TopicChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"
    );

    private readonly List<Action> bindings = [];
    private readonly HashSet<string> storeNames = [];
    private bool isBuilt;

    public string ApplicationId => applicationId;

    public StateTypes Types { get; } = new(serdes);

    public StoreVersions Versions { get; } = new();

    public List<Step> Steps { get; } = [];

    public List<StoreDefinition> GlobalStores { get; } = [];

    public List<RepartitionTopic> RepartitionTopics { get; } = [];

    /// <summary>Gets the stores with the replaced rows of tables, and the joins that read each.</summary>
    public Dictionary<StoreDefinition, List<Step>> Histories { get; } = [];

    /// <summary>Gets the name that the application has given to each repartition topic.</summary>
    public Dictionary<string, string> RepartitionNames { get; } = [];

    /// <summary>Gets the input topics that are read as tables.</summary>
    public HashSet<string> TableTopics { get; } = [];

    /// <summary>Gets the tables whose records have passed a repartition topic, a call, a merge or state, so that they cannot read ahead.</summary>
    public HashSet<Step> TablesWithoutLineage { get; } = [];

    /// <summary>Gets the roots of the tables that streams are joined with.</summary>
    public HashSet<Step> JoinedTables { get; } = [];

    /// <summary>Gets the allowed lag of the input topics that have one, in milliseconds.</summary>
    public Dictionary<string, long> Lags { get; } = [];

    /// <summary>Gets whether a sink chooses its topics by its records.</summary>
    public bool ChoosesTopics { get; private set; }

    /// <summary>Gets the name of the topic with the copies of the offsets. Kafka's application reset tool finds it by its suffix.</summary>
    public string CheckpointTopic => $"{applicationId}-moldau-checkpoints-{ChangelogSuffix}";

    /// <summary>Gets the serializers of the topics of the application, for the test driver.</summary>
    public Dictionary<(SerializationContext Place, Type Type), object> TopicSerdes { get; } = [];

    public static string CheckName(string name, string what)
    {
        ArgumentNullException.ThrowIfNull(name);
        return name.Length is 0 or > TopicCharsMax || name is "." or ".." || name.AsSpan().ContainsAnyExcept(TopicChars)
            ? throw new TopologyException($"'{name}' cannot be {what}: use 1 to {TopicCharsMax} ASCII letters, digits, '.', '_' and '-'")
            : name;
    }

    /// <summary>Returns whether a later version takes the place of an earlier store or repartition topic.</summary>
    public bool Replaces(string name) =>
        Versions.SuccessorsOf(name).Any(next => storeNames.Contains(next) || RepartitionNames.ContainsValue(next));

    /// <summary>Returns the internal topics that a store or a repartition with a name can have.</summary>
    public IEnumerable<string> InternalTopicsNamed(string name) =>
        new[] { ChangelogSuffix, RepartitionSuffix, RequestSuffix, AnswerSuffix }
            .Select(suffix => $"{applicationId}-{name}-{suffix}")
            .Where(static topic => topic.Length <= TopicCharsMax);

    public void CheckOpen()
    {
        if (isBuilt)
            throw new InvalidOperationException("the topology is built already: add all operators before that");
    }

    /// <summary>Finds all serializers, and refuses further changes.</summary>
    public void Seal()
    {
        CheckOpen();
        foreach (Action bind in bindings)
            bind();
        isBuilt = true;
    }

    public Step Add(string kind, string? name, params Step[] inputs)
    {
        CheckOpen();
        foreach (Step input in inputs)
            CheckOwn(input.Graph);
        var step = new Step(this, Steps.Count, kind, name is null ? $"{kind}-{Steps.Count}" : $"{kind} {name}", inputs)
        {
            StateName = name,
        };
        Steps.Add(step);
        return step;
    }

    public void CheckOwn(Graph other)
    {
        if (other != this)
            throw new TopologyException("streams and tables of different applications cannot be combined: connect them by a topic");
    }

    public BoundSerde<T> Bind<T>(SerdeChoice<T> choice, string topic, RecordPart part, bool isInternal)
    {
        var bound = new BoundSerde<T>(choice, new SerializationContext(topic, part), isInternal);
        bindings.Add(() =>
        {
            bound.Resolve(Types);
            TopicSerdes[(bound.Place, typeof(T))] = bound;
        });
        return bound;
    }

    /// <summary>Returns a function that has, once the topology is built, the serializer for values in a store, or null if there is none.</summary>
    public Func<BoundSerde<T>?> BindIfKnown<T>(SerdeChoice<T> choice, StoreDefinition store)
    {
        BoundSerde<T>? bound = new(choice, new SerializationContext(store.Topic, RecordPart.Value), isInternal: true);
        bindings.Add(() =>
        {
            try
            {
                bound?.Resolve(Types);
            }
            catch (TopologyException)
            {
                bound = null;
            }
        });
        return () => bound;
    }

    public StoreDefinition Store(string name, StoreLayout layout, string shape, string? globalTopic = null)
    {
        CheckOpen();
        if (!storeNames.Add(CheckName(name, "the name of a store")))
            throw new TopologyException($"two stores are named '{name}': give each its own name");
        string topic = CheckName(globalTopic ?? $"{applicationId}-{name}-{ChangelogSuffix}", "a topic");
        return new StoreDefinition(name, topic, layout, shape) { IsGlobal = globalTopic is not null };
    }

    public TypedStore<TKey, TValue> Typed<TKey, TValue>(StoreDefinition store, SerdeChoice<TKey> keys, SerdeChoice<TValue> values)
    {
        TypedStore<TKey, TValue> typed = new(
            store,
            Bind(keys, store.Topic, RecordPart.Key, !store.IsGlobal),
            Bind(values, store.Topic, RecordPart.Value, !store.IsGlobal)
        );
        store.Types = typed;
        return typed;
    }

    /// <summary>Returns a store with one value for each key, which can be queried.</summary>
    public TypedStore<TKey, TValue> KeyValueStore<TKey, TValue>(
        string name,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values,
        string? globalTopic = null
    )
    {
        TypedStore<TKey, TValue> store = Typed(Store(name, KeyValueLayout.Instance, "values by key", globalTopic), keys, values);
        store.Definition.Query = new KeyValueQuery<TKey, TValue>(store);
        return store;
    }

    public string RepartitionTopic(string name, string suffix = RepartitionSuffix, int? partitions = null)
    {
        CheckOpen();
        string topic = CheckName($"{applicationId}-{CheckName(name, "the name of a repartition topic")}-{suffix}", "a topic");
        if (!RepartitionNames.TryAdd(topic, name))
            throw new TopologyException($"two repartition topics are named '{name}': give each its own name");
        RepartitionTopics.Add(new RepartitionTopic(topic, partitions));
        return topic;
    }

    public Port<Message<TKey, TValue>> Source<TKey, TValue>(
        string topic,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values,
        Func<TValue, DateTimeOffset>? time = null,
        bool isTable = false
    )
    {
        if (Steps.Exists(step => step.SourceTopic == topic))
            throw new TopologyException($"the topic '{topic}' is read twice: keep its stream in a variable, which can feed many operators");
        bool isInternal = RepartitionNames.ContainsKey(CheckName(topic, "a topic"));
        var output = new Port<Message<TKey, TValue>>(Add("source", topic));
        var source = new SourceDefinition<TKey, TValue>(
            Bind(keys, topic, RecordPart.Key, isInternal),
            Bind(values, topic, RecordPart.Value, isInternal)
        )
        {
            Time = time,
            IsTable = isTable,
            IsInternal = isInternal,
        };
        output.Step.SourceTopic = topic;
        output.Step.Wire = node =>
        {
            if (node.Task.Id.Partition < node.Task.Host.PartitionCount(topic))
                node.Task.Sources.Add(new SourceQueue<TKey, TValue>(node, source, node.Outlet(output)));
        };
        return output;
    }

    public void Sink<TKey, TValue>(Port<Message<TKey, TValue>> input, string topic, SerdeChoice<TKey> keys, SerdeChoice<TValue> values)
    {
        bool isInternal = RepartitionNames.ContainsKey(CheckName(topic, "a topic"));
        Step step = Add("sink", topic, input.Step);
        BoundSerde<TKey> boundKeys = Bind(keys, topic, RecordPart.Key, isInternal);
        BoundSerde<TValue> boundValues = Bind(values, topic, RecordPart.Value, isInternal);
        (step.SinkTopic, step.StateName) = (topic, RepartitionNames.GetValueOrDefault(topic));
        bool needsKeys = false;
        bindings.Add(() => needsKeys = isInternal && !LeadsToOuterJoin(step, []));
        step.Wire = node =>
        {
            var target = new SinkTarget<TKey, TValue>(boundKeys, boundValues, node.Task.Host.PartitionCount(topic));
            node.Listen(input, new Sink<TKey, TValue>(node, needsKeys) { Target = target }.Receive);
        };
    }

    /// <summary>Adds a sink that writes each record to the topic which a function returns, and drops it for null.</summary>
    public void Sink<TKey, TValue>(
        Port<Message<TKey, TValue>> input,
        Func<Message<TKey, TValue>, string?> topicOf,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values
    )
    {
        Step step = Add("sink-by-record", null, input.Step);
        ChoosesTopics = true;

        // A type without a serializer fails the build, and not the first record.
        Bind(keys, step.Name, RecordPart.Key, isInternal: false);
        Bind(values, step.Name, RecordPart.Value, isInternal: false);
        step.Wire = node =>
        {
            (var sink, var targets) = (new Sink<TKey, TValue>(node, needsKeys: false), new ChosenTopics<TKey, TValue>(this, keys, values));
            node.Listen(input, message =>
            {
                if (topicOf(message) is not { } topic)
                {
                    node.Report(IncidentKind.NullKeyOrValue);
                    return;
                }

                sink.Target = targets.Find(topic);
                sink.Receive(message);
            });
        };
    }

    public bool IsInternal(string topic) =>
        topic == CheckpointTopic
        || RepartitionNames.ContainsKey(topic)
        || Steps.Exists(step => step.Stores.Exists(store => store.Topic == topic));

    /// <summary>Passes records through a new repartition topic.</summary>
    public Port<Message<TKey, TValue>> Through<TKey, TValue>(
        Port<Message<TKey, TValue>> input,
        string topic,
        SerdeChoice<TKey> keys,
        SerdeChoice<TValue> values
    )
    {
        Sink(input, topic, keys, values);
        return Source(topic, keys, values);
    }

    /// <summary>Returns whether records of a step reach a join that takes null keys. Only then does Kafka Streams repartition such records.</summary>
    private bool LeadsToOuterJoin(Step step, HashSet<Step> seen)
    {
        string? through = step.SinkTopic is { } topic && RepartitionNames.ContainsKey(topic) ? topic : null;
        return step.TakesNullKeys
            || Steps.Exists(next =>
                (next.Inputs.Contains(step) || (through is not null && next.SourceTopic == through))
                && seen.Add(next)
                && LeadsToOuterJoin(next, seen)
            );
    }
}
