using Moldau.Broker.Controllers;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Tests.Controllers;

/// <summary>A controller whose answers a test decides. Null stands for a controller that cannot be reached.</summary>
internal sealed class ScriptedController(Func<IRequest, Task<IResponse?>> answer) : IControllerChannel
{
    /// <summary>Initializes a controller that answers at once.</summary>
    public ScriptedController(Func<IRequest, IResponse?> answer)
        : this(request => Task.FromResult(answer(request))) { }

    public async Task<ControllerAnswer<TResponse>> SendAsync<TResponse>(
        IRequest<TResponse> request,
        short version,
        Access access,
        Func<bool>? hasCallerLeft = null
    )
        where TResponse : class, IResponse, new() =>
        await answer(request) is TResponse response ? new(ErrorCode.None, response) : new(ErrorCode.NotController, null);
}
