using Moldau.Protocol;

namespace Moldau.Broker.Requests;

/// <summary>The APIs that a node serves. Both dispatch and ApiVersions use this list. Immutable.</summary>
internal sealed class HandlerTable
{
    private readonly ApiHandler?[] byKey;

    public HandlerTable(IEnumerable<ApiHandler> handlers)
    {
        All = [.. handlers.OrderBy(handler => handler.Key)];
        byKey = new ApiHandler?[All.Count == 0 ? 0 : (int)All[^1].Key + 1];
        foreach (ApiHandler handler in All)
        {
            Invariant.That(byKey[(int)handler.Key] is null);
            byKey[(int)handler.Key] = handler;
        }
    }

    /// <summary>Gets all handlers, by rising key, which is their order in ApiVersions responses.</summary>
    public IReadOnlyList<ApiHandler> All { get; }

    /// <summary>Returns the handler of an API key; null if a listener of this kind does not serve it.</summary>
    public ApiHandler? Find(short key, ListenerKind listener)
    {
        if ((uint)key >= (uint)byKey.Length)
            return null;
        ApiHandler? handler = byKey[key];
        return handler is not null && handler.IsServedOn(listener) ? handler : null;
    }
}
