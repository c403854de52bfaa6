using Moldau.Protocol;

namespace Moldau.Broker.Handlers;

/// <summary>Translates errors of the transaction coordinator for older producers.</summary>
internal static class TransactionErrors
{
    /// <summary>Returns INVALID_PRODUCER_EPOCH for PRODUCER_FENCED if the version of the request does not have that.</summary>
    public static ErrorCode For(ErrorCode error, bool knowsFenced) =>
        error == ErrorCode.ProducerFenced && !knowsFenced ? ErrorCode.InvalidProducerEpoch : error;
}
