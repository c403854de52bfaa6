using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Commands;

/// <summary>
/// Checks all items of a command that deletes something before it changes the first one. A name that does not exist is often a mistyped
/// option, or half of a name with a blank, and then the other names may not be meant either.
/// </summary>
internal static class CheckedChange
{
    /// <summary>Returns the results of the change; those of the check if it fails, or in a dry run.</summary>
    /// <param name="session">The command.</param>
    /// <param name="count">The number of items. A single one is checked by the change itself, which needs no further permission.</param>
    /// <param name="check">Returns what the change would result in for each item.</param>
    /// <param name="change">Changes all items.</param>
    /// <param name="harmless">An error that does not hold up the other items, because of <c>--if-exists</c>.</param>
    public static async Task<IReadOnlyList<ItemResult>> RunAsync(
        Session session,
        int count,
        Func<Task<IReadOnlyList<ItemResult>>> check,
        Func<Task<IReadOnlyList<ItemResult>>> change,
        ErrorCode harmless = ErrorCode.None
    ) => count == 1 && !DryRun.IsRequested(session) ? await change() : await RunAsync(session, await check(), change, harmless);

    /// <summary>Does the same for a command that has checked its items already.</summary>
    public static async Task<IReadOnlyList<ItemResult>> RunAsync(
        Session session,
        IReadOnlyList<ItemResult> checks,
        Func<Task<IReadOnlyList<ItemResult>>> change,
        ErrorCode harmless = ErrorCode.None
    ) => Refusal(checks, harmless) ?? (DryRun.IsRequested(session) ? checks : await change());

    /// <summary>Returns the results of a command that changes nothing because a check has failed; null if none has.</summary>
    public static IReadOnlyList<ItemResult>? Refusal(IReadOnlyList<ItemResult> checks, ErrorCode harmless = ErrorCode.None)
    {
        if (checks.FirstOrDefault(each => each.Error != ErrorCode.None && each.Error != harmless) is not { } failed)
            return null;
        string reason = $"nothing was changed, because of {failed.Name}";
        return
        [
            .. checks.Select(each =>
                each.Error == ErrorCode.None ? new ItemResult(each.Name, ErrorCode.OperationNotAttempted, reason) : each
            ),
        ];
    }

    /// <summary>Checks and changes with functions for one item, which are called for one item after the other.</summary>
    public static Task<IReadOnlyList<ItemResult>> ForEachAsync<T>(
        Session session,
        IReadOnlyList<T> items,
        Func<T, Task<ItemResult>> check,
        Func<T, Task<ItemResult>> change,
        ErrorCode harmless = ErrorCode.None
    ) => RunAsync(session, items.Count, () => InTurnAsync(items, check), () => InTurnAsync(items, change), harmless);

    private static async Task<IReadOnlyList<ItemResult>> InTurnAsync<T>(IReadOnlyList<T> items, Func<T, Task<ItemResult>> step)
    {
        List<ItemResult> results = [];
        foreach (T item in items)
            results.Add(await step(item));
        return results;
    }
}
