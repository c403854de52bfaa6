using Moldau.Client;
using Moldau.Insight;

namespace Moldau.Operations.Checks;

/// <summary>
/// Runs the checks around a change by a command or a form of the console: whom it affects, and how its result differs from what was asked.
/// They only warn, so that exit codes and standard output do not depend on them.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="warn">Shows a warning.</param>
/// <param name="note">Shows an effect that is probably intended.</param>
internal sealed class ChangeCheck(IClusterAccess cluster, Action<string> warn, Action<string> note)
{
    /// <summary>The number of groups or clients that a warning names.</summary>
    public const int NamesMax = 20;

    public IClusterAccess Cluster => cluster;

    /// <summary>Gets or sets the answer of <see cref="LiveClients.ReadAsync"/>, which all checks of one change share.</summary>
    public Task<ClientActivity[]?>? Clients { get; set; }

    public void Warn(string text) => warn(text);

    /// <summary>Shows an effect that is probably intended.</summary>
    public void Note(string text) => note(text);

    /// <summary>Runs a check, which writes its warnings. If it fails, as for lack of an ACL, that is a warning too.</summary>
    /// <param name="question">What the check finds out, as a clause: <c>which groups read orders</c>.</param>
    /// <param name="check">The check.</param>
    public async Task RunAsync(string question, Func<Task> check)
    {
        try
        {
            await check();
        }
        catch (KafkaException failure)
        {
            Unknown(question, failure.Message);
        }
    }

    /// <summary>Warns that a question has no answer, or only a part of one.</summary>
    public void Unknown(string question, string reason) => warn($"cannot check {question}: {reason.TrimEnd('.')}");
}
