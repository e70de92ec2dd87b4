mod mentions;
mod scripts;
