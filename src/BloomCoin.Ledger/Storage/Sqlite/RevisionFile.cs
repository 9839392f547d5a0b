using System.Globalization;
using static System.FormattableString;

namespace BloomCoin.Ledger.Storage;

/// <summary>An empty file beside the database, whose name has the revision of the last step of finality.</summary>
/// <remarks>
/// A copy that is written over the files of a data folder keeps their identity. But it leaves this file, which is then ahead of the
/// database. The file is renamed after the commit, so a crash can only leave it behind.
/// </remarks>
/// <param name="database">The path of the database.</param>
internal sealed class RevisionFile(string database)
{
    private readonly string _prefix = database + ".revision-";
    private readonly Lock _lock = new();
    private string? _file;

    /// <summary>Returns the highest revision that a file names; 0 if there is none.</summary>
    public long Read() => FindFiles().Select(RevisionOf).DefaultIfEmpty().Max();

    /// <summary>Leaves only a file with this revision. A failure is ignored, because the step is stored all the same.</summary>
    public void Write(long revision)
    {
        using var locked = _lock.EnterScope();
        var (before, next) = (_file, Invariant($"{_prefix}{revision}"));
        try
        {
            _file = null;
            if (before is not null)
            {
                File.Move(before, next, overwrite: true);
            }
            else
            {
                File.WriteAllBytes(next, []);
                foreach (var other in FindFiles().Where(file => RevisionOf(file) != revision)) File.Delete(other);
            }

            _file = next;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The next step creates the file anew.
        }
    }

    private string[] FindFiles() => Directory.GetFiles(Path.GetDirectoryName(_prefix)!, Path.GetFileName(_prefix) + "*");

    private static long RevisionOf(string file) =>
        long.TryParse(file.AsSpan(file.LastIndexOf('-') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
