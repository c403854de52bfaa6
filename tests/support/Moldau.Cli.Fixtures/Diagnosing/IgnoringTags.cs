using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Pipeline;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Fixtures.Diagnosing;

/// <summary>Makes a broker ignore the tagged field that asks for its report, as Apache Kafka does.</summary>
internal sealed class IgnoringTags : IRequestFilter
{
    public bool Concerns(RequestContext context) => context.Handler.Key == ApiKey.DescribeCluster;

    public ValueTask<bool> PassAsync(RequestContext context)
    {
        ((DescribeClusterRequest)context.RequestMessage).UnknownTags = null;
        return ValueTask.FromResult(true);
    }
}
