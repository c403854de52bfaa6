using Moldau.Runtime;
using Moldau.Web.Visitors;

namespace Moldau.Web.Forms;

/// <summary>
/// Remembers the latest forms of a visitor, so that one that arrives twice is carried out once, and the next page can show its outcome.
/// Thread-safe.
/// </summary>
internal sealed class SubmissionLog(IScheduler scheduler)
{
    private const int KeptMax = 1000,
        IdLength = 16;

    private readonly Lock gate = new();
    private readonly OrderedDictionary<string, Submission> byIdentity = new(StringComparer.Ordinal);

    /// <summary>Runs the action of a form, unless the same form is running or has succeeded. Returns the address of its outcome.</summary>
    public async Task<string> RunOnceAsync(FormRequest request)
    {
        var own = new Submission(Secret.New(scheduler)[..IdLength]);
        string identity = request.Identity ?? own.Id;
        Submission first = Register(identity, own);
        if (first == own)
            await RunAsync(request, identity, own);
        else
            first.IsRepeated = true;
        Outcome outcome = await first.Result.Task;
        if (outcome.Text.Length == 0)
            return outcome.Address;
        return $"{outcome.Address}{(outcome.Address.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{FormFields.Done}={first.Id}";
    }

    /// <summary>Returns the outcome that an address names; null if it is not known.</summary>
    public Outcome? Find(string id)
    {
        Submission? found;
        lock (gate)
            found = id.Length == 0 ? null : byIdentity.Values.FirstOrDefault(each => each.Id == id);
        if (found?.Result.Task is not { IsCompletedSuccessfully: true, Result: var outcome })
            return null;
        return found.IsRepeated
            ? outcome with
            {
                Text = $"{outcome.Text} The form was sent again, and was carried out only once.",
            }
            : outcome;
    }

    private Submission Register(string identity, Submission own)
    {
        lock (gate)
        {
            if (byIdentity.TryAdd(identity, own) && byIdentity.Count > KeptMax)
                byIdentity.RemoveAt(0);
            return byIdentity[identity];
        }
    }

    // A form that has failed may be sent again.
    private async Task RunAsync(FormRequest request, string identity, Submission own)
    {
        try
        {
            own.Result.SetResult(await request.Form.RunAsync(request));
        }
        catch (Exception failure)
        {
            lock (gate)
                byIdentity.Remove(identity);
            own.Result.SetException(failure);
        }
    }

    private sealed class Submission(string id)
    {
        public string Id => id;

        public TaskCompletionSource<Outcome> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsRepeated { get; set; }
    }
}
