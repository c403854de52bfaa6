namespace Moldau.Client.Consuming;

/// <summary>Sees the records of a consumer (<c>interceptor.classes</c>). Called by the polls of the consumer.</summary>
public interface IConsumerInterceptor
{
    /// <summary>Called before a poll returns records. Exceptions are ignored.</summary>
    /// <param name="records">The records. The consumer uses the list again after the call: copy it to keep them.</param>
    void OnRead(IReadOnlyList<ConsumedRecord> records);
}
