using BloomCoin.Keys;

namespace BloomCoin.Cli.Commands;

/// <summary>A long file that gets its name only when it is whole and on the disk. Its command holds the <see cref="WriteLock"/>.</summary>
internal sealed class WholeFile : IDisposable
{
    private readonly string _path;

    public WholeFile(string path)
    {
        _path = DurableFile.FollowLinks(path);

        // A killed command leaves this name behind, and so can somebody who plants a link to another file.
        File.Delete(_path + ".partial");
        Content = DurableFile.OpenPrivate(
            _path + ".partial", new() { Mode = FileMode.CreateNew, Access = FileAccess.ReadWrite, Share = FileShare.None });
    }

    public FileStream Content { get; }

    /// <summary>Returns whether nothing is lost if a path is replaced: it does not exist, or is an empty file, as from mktemp.</summary>
    public static bool IsVacant(string path)
    {
        if (!Path.Exists(path)) return true;
        if (new FileInfo(DurableFile.FollowLinks(path)) is not { Exists: true, Length: 0 }) return false;
        try
        {
            // A pipe and a device have the length 0 too, but only a file's length can be set.
            using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            file.SetLength(file.Length);
            return true;
        }
        catch (Exception failure) when (failure is IOException or NotSupportedException)
        {
            return false;
        }
    }

    /// <summary>Puts the content in place of the file.</summary>
    /// <param name="keepsAccess">Whether those who can read the replaced file can also read the new one. Otherwise it is private.</param>
    public void Commit(bool keepsAccess)
    {
        if (keepsAccess) FileOwner.CopyAccess(_path, Content.SafeFileHandle);
        DurableFile.Flush(Content);
        Content.Close();
        File.Move(Content.Name, _path, overwrite: true);
        DurableFile.FlushName(_path);
    }

    /// <summary>Deletes content that was not committed.</summary>
    public void Dispose()
    {
        try
        {
            Content.Dispose();   // on a full disk this fails too
        }
        finally
        {
            File.Delete(Content.Name);
        }
    }
}
