using Moldau.Broker.Coordination.Transactions;
using Moldau.Broker.Requests;
using Moldau.Coordinators.Patterns;
using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// ListTransactions (key 66, v0-2): lists the transactional ids that this node coordinates and the client may describe (KIP-664).
/// </summary>
/// <remarks>
/// v1 filter by duration (KIP-994); v2 filter by name (KIP-1152). Errors: INVALID_REGULAR_EXPRESSION, COORDINATOR_LOAD_IN_PROGRESS while a
/// partition of <c>__transaction_state</c> is being loaded.
/// </remarks>
internal sealed class ListTransactionsHandler(TransactionCoordinator transactions)
    : ApiHandler<ListTransactionsRequest, ListTransactionsResponse>(ApiKey.ListTransactions, 0, 2)
{
    protected internal override async ValueTask HandleAsync(Context context)
    {
        ListTransactionsRequest request = context.Request;
        ListTransactionsResponse response = context.Response;
        string pattern = request.TransactionalIdPattern ?? "";
        RegularExpression? names = pattern.Length == 0 ? null : RegularExpression.Parse(pattern, out _);
        if (pattern.Length > 0 && names is null)
        {
            response.ErrorCode = (short)ErrorCode.InvalidRegularExpression;
            return;
        }

        response.UnknownStateFilters.AddRange(TransactionShard.UnknownStates(request.StateFilters));
        IReadOnlyList<(ErrorCode Error, List<ListTransactionsResponse.TransactionStateEntry> States)> listings =
            await transactions.Shards.ExecuteOnAllAsync(
                (shard, now, token) => shard.ListTransactions(now, request, token),
                static error => (error, new List<ListTransactionsResponse.TransactionStateEntry>())
            );

        // NOT_COORDINATOR: another node has just become the leader of the partition, and lists its transactions.
        ErrorCode failure = listings
            .Select(static listing => listing.Error)
            .FirstOrDefault(static error => error is not (ErrorCode.None or ErrorCode.NotCoordinator));
        response.ErrorCode = (short)failure;
        if (failure != ErrorCode.None)
            return;
        Access access = context.Access with { IsQuiet = true };
        response.TransactionStates.AddRange(
            listings
                .SelectMany(static listing => listing.States)
                .Where(state => names?.IsMatch(state.TransactionalId) != false)
                .Where(state => access.Check(Key, ResourceType.TransactionalId, state.TransactionalId) == ErrorCode.None)
        );
    }
}
