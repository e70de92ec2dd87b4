// A git.exe for Wine that runs the git of Linux, because Debian has none for Windows.
// Wine cannot pass its pipes to a Linux program, so the streams go through files.
#include <fcntl.h>
#include <io.h>
#include <stdio.h>
#include <windows.h>

static char *unix_path(const wchar_t *path) {
    char *(*convert)(const wchar_t *) = (void *)GetProcAddress(GetModuleHandleA("kernel32"), "wine_get_unix_file_name");
    return convert(path);
}

static void copy_and_close(FILE *from, FILE *to) {
    for (int byte; (byte = getc(from)) != EOF;) putc(byte, to);
    fclose(from);
    fclose(to);
}

int main(int count, char **arguments) {
    char *command[256] = {"/bin/sh", "-c", "exec <\"$0\" >\"$1\" 2>\"$2\"; shift 2; exec git -C \"$@\""};
    size_t length = 3;
    wchar_t files[3][MAX_PATH];
    for (int stream = 0; stream < 3; stream++) {
        _setmode(stream, _O_BINARY);
        GetTempFileNameW(L"C:\\windows\\temp", L"git", 0, files[stream]);
        command[length++] = unix_path(files[stream]);
    }
    command[length++] = unix_path(L".");
    if (length + count > ARRAYSIZE(command)) return 129;
    for (int position = 1; position < count; position++) command[length++] = arguments[position];

    int (*spawn)(char **, int) = (void *)GetProcAddress(GetModuleHandleA("ntdll"), "__wine_unix_spawnvp");
    copy_and_close(stdin, _wfopen(files[0], L"wb"));
    int status = spawn(command, TRUE);
    copy_and_close(_wfopen(files[1], L"rb"), stdout);
    copy_and_close(_wfopen(files[2], L"rb"), stderr);
    return status;
}
