using Moldau.Broker.Requests;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Pipeline;

/// <summary>Serves every version of an API as a test says.</summary>
internal sealed class ScriptedHandler<TRequest, TResponse>(
    ApiKey key,
    Func<RequestContext<TRequest, TResponse>, ValueTask> handle,
    ListenerKind listeners = ListenerKind.Broker
) : ApiHandler<TRequest, TResponse>(key, 0, MessageCatalog.SchemaOfRequest(key)!.Versions.Highest, listeners)
    where TRequest : class, IRequest<TResponse>, new()
    where TResponse : class, IResponse, new()
{
    protected internal override ValueTask HandleAsync(Context context) => handle(context);
}
