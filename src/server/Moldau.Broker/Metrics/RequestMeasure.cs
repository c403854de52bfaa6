namespace Moldau.Broker.Metrics;

/// <summary>Specifies what is measured of a request, named as in Kafka's RequestMetrics.</summary>
internal enum RequestMeasure
{
    TotalTimeMs,
    RequestQueueTimeMs,
    LocalTimeMs,
    RemoteTimeMs,
    ThrottleTimeMs,
    ResponseQueueTimeMs,
    ResponseSendTimeMs,
    RequestBytes,
}
