using Moldau.Client;
using Moldau.Streams.Contract;

namespace Moldau.Streams.Tasks;

/// <summary>Waits for the serializers of a source or sink, which ask their registry.</summary>
/// <param name="name">The operator.</param>
/// <param name="topic">The topic.</param>
/// <param name="preparing">What the serializers have started.</param>
/// <param name="reads">Whether they deserialize. Only then can the record name a schema, and be the cause of a refusal by the registry.</param>
/// <param name="finish">Continues, with the failure if the registry has refused this record.</param>
internal sealed class SchemaCall(string name, string topic, Task preparing, bool reads, Action<Exception?> finish) : OperatorCall
{
    private Exception? failure;

    public override string Operator => name;

    /// <summary>Returns null if the serializers of key and value are ready, or else a task that ends when they are.</summary>
    public static Task? Pending(ValueTask key, ValueTask value)
    {
        if (!key.IsCompletedSuccessfully || !value.IsCompletedSuccessfully)
            return Task.WhenAll(key.AsTask(), value.AsTask());
        key.GetAwaiter().GetResult();
        value.GetAwaiter().GetResult();
        return null;
    }

    public override async Task RunAsync(IServiceProvider? services, TimeProvider clock, CancellationToken cancellation)
    {
        try
        {
            await preparing.WaitAsync(cancellation);
        }
        catch (Exception e)
        {
            failure = e;
        }
    }

    public override void Finish()
    {
        // A registry that is down or refuses the login says nothing about the record.
        if (failure is KafkaException refusal ? !reads || refusal.IsServiceFailure : SerdeNotReadyException.IsOutage(failure))
            throw new SerdeNotReadyException(topic, preparing);
        finish(failure);
    }
}
