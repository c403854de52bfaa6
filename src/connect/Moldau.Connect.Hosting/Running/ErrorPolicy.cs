using Moldau.Client;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Runtime;

namespace Moldau.Connect.Hosting.Running;

/// <summary>Represents the step at which a record has failed.</summary>
/// <param name="Name">The name that Kafka has for it.</param>
/// <param name="ClassName">The implementing class.</param>
internal readonly record struct Stage(string Name, string? ClassName);

/// <summary>Decides by <c>errors.*</c> what a bad record does to a task (KIP-298).</summary>
internal sealed class ErrorPolicy(JobRunner job)
{
    private readonly CommonSettings settings = job.Settings.Common;
    private readonly WarningLimiter skips = new(job.Worker.Time, TimeSpan.FromMinutes(1));

    /// <summary>Gets whether bad records are skipped.</summary>
    public bool IsTolerant => settings.ToleratesErrors;

    /// <summary>Returns whether an exception of a converter or transformation blames the record, and not a system or the configuration.</summary>
    public static bool BlamesRecord(Exception failure) =>
        failure is DataException or not (ConnectException or KafkaException or OperationCanceledException or OutOfMemoryException);

    /// <summary>Counts and logs a record that is skipped.</summary>
    /// <param name="stage">Where it has failed.</param>
    /// <param name="record">Where it comes from. Keys and values are never logged.</param>
    /// <param name="fault">Why it has failed.</param>
    /// <exception cref="ConnectException">Errors are not tolerated.</exception>
    public void Tolerate(Stage stage, string record, Exception fault)
    {
        if (IsTolerant)
        {
            Skip(stage, record, fault);
            return;
        }

        CountError();
        throw new ConnectException(
            $"{record} has failed in stage {stage.Name} ({stage.ClassName}), and errors.tolerance is none: {job.Context.Describe(fault)}",
            fault
        );
    }

    /// <summary>Counts and logs a record that is skipped, whatever <c>errors.tolerance</c> says.</summary>
    public void Skip(Stage stage, string record, Exception fault)
    {
        CountError();
        job.Counters.Skipped++;
        if (settings.LogsErrors)
        {
            job.Counters.Logged++;
            job.Context.RecordFailed(
                settings.LogsPositions ? record : "a record",
                stage.Name,
                stage.ClassName,
                job.Context.Describe(fault)
            );
        }
        else if (skips.ShouldLog(out int times))
        {
            job.Context.RecordsSkipped(times, stage.Name);
        }
    }

    private void CountError()
    {
        job.Counters.Errors++;
        job.Counters.LastErrorMs = job.Worker.Time.GetUtcNow().ToUnixTimeMilliseconds();
    }
}
