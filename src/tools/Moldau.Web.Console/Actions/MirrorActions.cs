using Moldau.Mirroring;
using Moldau.Web.Forms;
using Moldau.Web.Pages;

namespace Moldau.Web.Actions;

/// <summary>Pauses and resumes mirrors. Orders that cannot be undone are left to the command line.</summary>
internal static class MirrorActions
{
    private static readonly Field Mirror = Field.Subject("name", "Mirror");

    public static Form Pause { get; } =
        new("pause-mirror", "Pause", "Pause", static form => SetPausedAsync(form, isPaused: true), Mirror)
        {
            Section = "mirrors",
            Hint = "Nothing is copied. The source must keep its records until the mirror is resumed.",
        };

    public static Form Resume { get; } =
        new("resume-mirror", "Resume", "Resume", static form => SetPausedAsync(form, isPaused: false), Mirror)
        {
            Section = "mirrors",
            Hint = "The brokers continue where the copies end.",
        };

    private static async Task<Outcome> SetPausedAsync(FormRequest form, bool isPaused)
    {
        string name = form.Required("name");
        var admin = new MirrorAdmin(form.Cluster.Client);
        await admin.SetPausedAsync(name, isPaused, form.Cluster.Cancellation);
        return await form.ReadBackAsync(MirrorsPage.AddressOf(name), $"Mirror {name} is {(isPaused ? "paused" : "resumed")}.", async () =>
            (await admin.ListAsync(form.Cluster.Cancellation)).Any(each => each.Definition.Name == name && each.IsPaused == isPaused)
        );
    }
}
