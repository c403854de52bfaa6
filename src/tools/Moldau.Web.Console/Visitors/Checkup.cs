using Moldau.Client;
using Moldau.Operations;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Runtime;

namespace Moldau.Web.Visitors;

/// <summary>
/// Runs the doctor for one visitor. An examination takes seconds, so it runs in the background and its result serves several pages.
/// Thread-safe.
/// </summary>
internal sealed class Checkup(IClusterAccess cluster, IScheduler scheduler)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30),
        LongestValidity = TimeSpan.FromMinutes(2),
        LongestWait = TimeSpan.FromSeconds(15);

    private readonly Lock gate = new();
    private Result? latest;
    private bool isExamining;

    /// <summary>Returns the options for the doctor's client. Like the command, it does not wait a minute for a node that hangs.</summary>
    public static ClientOptions ClientOf(ClientOptions options) =>
        options with
        {
            ClientId = Evidence.OwnClientId,
            OperationTimeout = options.OperationTimeout < LongestWait ? options.OperationTimeout : LongestWait,
        };

    /// <summary>Returns the latest diagnosis, and begins another examination if one is due; null while there is no valid one.</summary>
    /// <param name="problems">
    /// The number of problems that the cluster has now. A diagnosis from a time with more or fewer is outdated.
    /// </param>
    public Diagnosis? Read(int problems)
    {
        Diagnosis? valid;
        lock (gate)
        {
            TimeSpan age = latest?.Problems == problems ? scheduler.Time.GetElapsedTime(latest.At) : TimeSpan.MaxValue;
            valid = age < LongestValidity ? latest!.Diagnosis : null;
            if (isExamining || age < Interval)
                return valid;
            isExamining = true;
        }

        _ = scheduler.Start("console doctor", () => ExamineAsync(problems));
        return valid;
    }

    private async Task ExamineAsync(int problems)
    {
        Diagnosis? found = null;
        try
        {
            found = await Doctor.ExamineAsync(cluster);
        }
        catch (KafkaException e)
        {
            found = new Diagnosis([], [new Gap("the cluster", e.Message)]);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The visitor has left.
        }
        finally
        {
            lock (gate)
            {
                latest = found is null ? null : new Result(found, problems, scheduler.Time.GetTimestamp());
                isExamining = false;
            }
        }
    }

    private sealed record Result(Diagnosis Diagnosis, int Problems, long At);
}
